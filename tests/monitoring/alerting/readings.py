"""Reads the counters of Alertmanagers again and again, without a server."""

import itertools
import json

from registry.monitoring.alerting.clusters import read_cluster
from registry.monitoring.alerting.notifications import Count, count_notifications, measure_increases


class Readings:
    """Keeps what the database would."""

    def __init__(self, last_read_s=0):
        self.counts, self.member_counts, self.last_read_s = [], [], last_read_s

    def read(self, answers, now_s):
        members = read_cluster(itertools.cycle(answers).__next__).members
        increases, member_counts = measure_increases(members, self.member_counts, self.last_read_s)
        self.counts = count_notifications(increases, map(Count._make, self.counts), {}, now_s)
        self.member_counts, self.last_read_s = json.loads(json.dumps(member_counts)), now_s
        return self.counts
