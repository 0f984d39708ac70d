"""The alert routes, with what follows from them for each alert."""

from registry.document.nodes import Block


class AlertRoutesBlock(Block):
    question_template = "document/blocks/alert_ticks.html"
    shows_alerts = True
