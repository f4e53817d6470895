"""The business that runs on the deployment, with its own books."""
