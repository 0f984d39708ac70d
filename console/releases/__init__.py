"""Pages for live settings: releases, overrides, instances, and the configuration of other libraries."""
