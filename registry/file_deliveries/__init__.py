"""A file's health: did it arrive in time?"""
