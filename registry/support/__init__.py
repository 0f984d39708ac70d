"""Small tools that several packages need: errors, names, encryption and signatures."""
