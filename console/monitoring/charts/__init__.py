"""Charts and pictures that the server draws or supplies with data."""
