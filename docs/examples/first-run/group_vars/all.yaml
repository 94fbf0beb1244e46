# run.sh adds `dir`, a temporary folder.
port: 8080
