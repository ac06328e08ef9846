"""The program `brigade-camera`, which learns from photos of good pizzas. Needs the package's extra `camera`."""
