/** The project of `drill week`: PostgreSQL, and a web server behind the HTTPS proxy. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { requirePrograms } from '@mycelium/component'
import { PROXY_IMAGE } from '@mycelium/compose/component'
import { prepareComposeGuest, prepareContainerArchive, prepareProxyArchive } from '@mycelium/images'

export const PROJECT = 'photos'
export const HTTPS_NAME = `${PROJECT}.drill.local`
export const DATABASE_PORT = 5_432
/** The directory of the database's volume. */
export const DATA_FOLDER = '/var/lib/postgresql'

/** A version of the project. Versions differ only in the web service. */
export interface Edition {
  readonly number: number
  /** Whether the web service exits as soon as it starts. */
  readonly isBroken?: boolean
}

const compose = ({ number, isBroken }: Edition): string => `name: ${PROJECT}
services:
  db:
    image: mycelium-postgres:1
    command: postgres -c hba_file=/settings/hba -c listen_addresses=* -c shared_buffers=16MB
    restart: unless-stopped
    environment:
      POSTGRES_PASSWORD: \${POSTGRES_PASSWORD}
    ports: ["${DATABASE_PORT}:5432"]
    volumes: ["data:${DATA_FOLDER}", "./settings:/settings:ro"]
  web:
    image: mycelium-postgres:1
    command: httpd -f -p 8080 -h ${isBroken ? '/missing' : '/site'}
    stop_signal: SIGKILL
    restart: unless-stopped
    environment:
      EDITION: ${number}
    volumes: ["./site:/site:ro"]
volumes:
  data:
`

/** Prepares all that the drill would download, since its LAN has no Internet. */
export async function prepareWeek(init: {
  readonly signal: AbortSignal
  readonly onProgress: (line: string) => void
}): Promise<void> {
  // dnsmasq is the DHCP server, and restic deletes the backups that expire.
  requirePrograms({ dnsmasq: 'dnsmasq-base', restic: 'restic' })
  await prepareComposeGuest(init)
  await prepareProxyArchive(PROXY_IMAGE, init)
  await prepareContainerArchive('postgres', init)
}

/** Writes the project's files below `parent`, and returns the arguments that deploy them. */
export async function writeProject(parent: string, edition: Edition): Promise<string[]> {
  const folder = join(parent, PROJECT)
  for (const name of ['site', 'settings']) await mkdir(join(folder, name), { recursive: true })
  await writeFile(join(folder, 'site', 'index.html'), PROJECT)
  await writeFile(join(folder, 'settings', 'hba'), 'local all all trust\nhost all all all trust\n')
  await writeFile(join(folder, 'compose.yaml'), compose(edition))
  const { archivePath } = await prepareContainerArchive('postgres')
  return ['deploy', folder, '--archive', archivePath, '--yes']
}
