"""Global search.

`pieces` defines what can be found, `words` how words are compared, `question` parses a query, `fragments` selects the
text to show, and `finder` runs the search. Of these, only `finder` uses Django.
"""
