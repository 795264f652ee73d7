#!/bin/sh
MYSQL_PWD=$MARIADB_PASSWORD exec mariadb --host 127.0.0.1 --user "$MARIADB_USER" -e 'SELECT 1'
