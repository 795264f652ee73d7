# MongoDB needs AVX since version 5.
services:
  mongodb:
    image: apps/mongodb:1
    restart: always
    ports: ['27017:27017']
    volumes: ['db:/data/db']
volumes:
  db:
