/** The Compose project for drills and benchmarks: Redis with a volume, and a static web server. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { prepareComposeGuest, prepareContainerArchive } from '@mycelium/images'

export const SHOP = 'shop'
export const WEB_PORT = 80
/** What its web service serves. */
export const PAGE = 'open'

/** The project is minimal, since each container or health check costs an emulated guest seconds. */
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

/** Prepares the guest and the container image unless cached. Returns the image's archive. */
export async function prepareShop(init: {
  readonly signal: AbortSignal
  readonly onProgress: (line: string) => void
}): Promise<string> {
  await prepareComposeGuest(init)
  return (await prepareContainerArchive('redis', init)).archivePath
}

/**
 * Writes the project's files.
 * @param edition - editions differ only in the web service
 */
export async function writeShop(folder: string, edition: number): Promise<void> {
  await mkdir(join(folder, 'site'), { recursive: true })
  await writeFile(join(folder, 'site', 'index.html'), PAGE)
  await writeFile(join(folder, 'compose.yaml'), compose(edition))
}
