"""Runs the query for each connection string of the input, and prints one line for each."""
import sys

import sqlalchemy

for url in sys.stdin.read().splitlines():
    try:
        with sqlalchemy.create_engine(url, poolclass=sqlalchemy.pool.NullPool).connect() as client:
            print(client.scalar(sqlalchemy.text(sys.argv[1])))
    except Exception as error:  # noqa: BLE001 - the test reads any failure
        print(repr(error))
