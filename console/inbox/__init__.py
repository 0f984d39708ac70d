"""The page of the inbox. Its tasks come from `registry.inbox`."""
