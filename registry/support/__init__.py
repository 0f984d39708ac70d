"""Small tools that several packages need: errors, names, exact JSON, encryption and signatures."""
