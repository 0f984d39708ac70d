"""The pages for moving a system, merging teams and handing over."""
