"""Lists with filters, columns, saved views and exports."""
