"""Tests clients/python and examples/ with a real kitchen. scripts/test-examples installs their dependencies, and runs this script.

Usage: run.py BRIGADE TEST...
"""

import os
import sys
import unittest

os.environ["PROGRAM"] = os.path.abspath(sys.argv.pop(1))
# The examples are started as `python3`, which must find the same packages.
os.environ["PATH"] = os.path.dirname(sys.executable) + os.pathsep + os.environ["PATH"]
unittest.main(module=None, verbosity=2, warnings="ignore")
