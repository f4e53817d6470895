"""The soak test. See README.md."""
