"""What weakens or removes a finding after a rule has made it."""
