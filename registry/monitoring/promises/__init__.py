"""What a served version promises, and whether that holds. `evidence` reads stored rows, and `listing` judges them."""
