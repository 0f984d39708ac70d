"""Rules for the policy of calls: retries, timeouts, circuit breakers and rate limits."""
