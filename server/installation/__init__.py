"""The command `init`, which writes the files of an installation on one machine."""
