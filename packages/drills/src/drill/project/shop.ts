/** The project of drills and benchmarks: a database with a volume, a web service with a folder. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'

export const SHOP = 'shop'
export const WEB_PORT = 80
/** What its web service serves. */
export const PAGE = 'open'

/** A container costs an emulated guest seconds, and so does the start of a health check. */
const compose = (edition: number): string => `name: ${SHOP}
services:
  db:
    image: mycelium-redis:1
    command: redis-server --protected-mode no --appendonly yes --appendfsync always --save ""
    restart: unless-stopped
    ports: ["6379:6379"]
    volumes: ["data:/data"]
    healthcheck:
      test: redis-cli ping | grep -q PONG
      interval: 5s
      start_period: 5m
  web:
    image: mycelium-redis:1
    command: httpd -f -v -h /site
    stop_signal: SIGKILL
    restart: unless-stopped
    ports: ["${WEB_PORT}:80"]
    volumes: ["./site:/site:ro"]
    environment:
      EDITION: ${edition}
      ADMIN_PASSWORD: \${ADMIN_PASSWORD}
    depends_on:
      db: { condition: service_healthy }
volumes:
  data:
`

/** Fetches what it is made of, unless that is cached. @returns the archive of its image */
export async function prepareShop(init: {
  readonly signal: AbortSignal
  readonly onProgress: (line: string) => void
}): Promise<string> {
  await prepareComposeGuest(init)
  return (await prepareContainerArchive('redis', init)).archivePath
}

/** @param edition - editions differ in the web service alone */
export async function writeShop(folder: string, edition: number): Promise<void> {
  await mkdir(join(folder, 'site'), { recursive: true })
  await writeFile(join(folder, 'site', 'index.html'), PAGE)
  await writeFile(join(folder, 'compose.yaml'), compose(edition))
}
