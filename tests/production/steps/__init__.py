"""A step gets the world and a random generator. The first line of its docstring is its help."""
