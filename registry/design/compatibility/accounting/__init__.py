"""A second, plain comparison that runs after the rules, and shares none of their matching.

Each difference that it finds was judged by a rule, is documentation, or is unused. Any other is not compared.
"""

UNJUDGED = "No rule has judged this difference"
