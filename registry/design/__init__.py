"""What a design record is and how it is judged: its fields, rules, differences and verdicts. No Django."""
