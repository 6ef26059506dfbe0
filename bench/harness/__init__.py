"""The code that all parts use: turns, tables, the picture and the pages."""
