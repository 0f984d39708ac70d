"""What operators do with the whole database: backups, upgrades and clean-up."""
