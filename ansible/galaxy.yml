namespace: primacy
name: postgresql
version: 0.1.0 # noqa: galaxy[version-incorrect]
readme: README.md
authors:
  - Primacy
repository: https://primacy.dev
description: Installs PostgreSQL clusters that fail over automatically, with Primacy.
license:
  - Apache-2.0
tags:
  - database
  - postgresql
