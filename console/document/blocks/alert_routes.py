"""The alert routes, with what follows from them for each alert."""

from console.document.nodes import Block


class AlertRoutesBlock(Block):
    question_template = "console/document/blocks/alert_ticks.html"
    shows_alerts = True
