"""What the pages of one integration share, and its overview."""
