#!/bin/sh
# $1 is the action, such as prep, load or stop. Exit code 0 means done.
echo "$1 $DEVICE_RECIPE$DEVICE_OVEN"
sleep "$DEVICE_SECONDS"
