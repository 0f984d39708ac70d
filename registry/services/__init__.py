"""Only holds the authentication backend, because sessions store its path. Features are the packages beside this one."""
