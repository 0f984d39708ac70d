"""The history of the tables. A new database gets them from the squashed migration."""
