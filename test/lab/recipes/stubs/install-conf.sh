#!/bin/sh
# Stub of the program in flannel's image that copies its CNI configuration. flannel publishes no binary of it.
cp "$1" "$2.tmp" && mv "$2.tmp" "$2"
