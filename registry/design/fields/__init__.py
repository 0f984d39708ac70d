"""What the types of the record say about its fields. Pages, comparisons, the search and exports all ask here."""
