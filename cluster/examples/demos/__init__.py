"""Three businesses on Quorder, which cluster/demo runs. See docs/build/demos.md."""
