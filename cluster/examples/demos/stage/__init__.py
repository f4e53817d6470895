"""Simulates everything around a backend: its hosts, other companies, and people."""
