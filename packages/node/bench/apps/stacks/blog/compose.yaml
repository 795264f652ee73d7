services:
  wordpress:
    image: apps/wordpress:1
    restart: always
    ports: ['80:80']
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_USER: blog
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD}
      WORDPRESS_DB_NAME: blog
    volumes: ['wordpress:/var/www/html']
    depends_on:
      db: { condition: service_healthy }
  db:
    image: apps/mariadb:1
    restart: always
    ports: ['3306:3306']
    environment:
      MARIADB_DATABASE: blog
      MARIADB_USER: blog
      MARIADB_PASSWORD: ${DB_PASSWORD}
    volumes: ['db:/var/lib/mysql']
    healthcheck:
      test: [CMD, healthcheck.sh]
      start_period: 10s
      interval: 10s
      timeout: 5s
      retries: 3
volumes:
  wordpress:
  db:
