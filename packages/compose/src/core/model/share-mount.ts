/** Describes how the guest mounts a share. */
import { advise, type Advised } from '@mycelium/interface/errors'
import type { ShareLocation } from './share-location.ts'

/** The directory, empty at each boot, in which each mounted share has a link named by its key. */
export const MOUNTED_FOLDER = '/run/mycelium-shares'
/**
 * The directory of the paths that containers bind. Each is a permanent link into
 * {@link MOUNTED_FOLDER}. While it dangles, the engine can neither start a container on it nor
 * create an empty directory there, as it would for a missing path under `volumes_from`.
 */
export const SHARES_FOLDER = '/srv/mycelium-shares'
/** The longest line of a mount table that BusyBox's `mount` reads, with a margin. */
export const ENTRY_BYTES_MAX = 480

/** A share that has been added to the network. */
export interface KnownShare extends ShareLocation {
  readonly name: string
  /** A random id that changes with the location or the credentials. */
  readonly revision: string
  /** The server's IPv4 address. */
  readonly address: string
}

/** A project's use of a share with one set of mount options. */
export interface ShareUse {
  readonly name: string
  /** The revision that was read, or an empty string if there is no such share. */
  readonly revision: string
  /** Mount options from the Compose file. */
  readonly options: readonly string[]
  /** The paths in the share that services mount. Each is empty or begins with a slash. */
  readonly paths: readonly string[]
}

/** Everything that the guest needs to mount a share. `entry` may contain a password. */
export interface ShareMount {
  readonly key: string
  /** The server, which must accept a connection before the mount is tried. */
  readonly address: string
  readonly port: number
  /** A line of fstab(5). */
  readonly entry: string
  readonly paths: readonly string[]
}

export interface ShareLogin {
  /** The user name, optionally as `DOMAIN\USER`. */
  readonly user: string
  readonly password: string
}

/** Names a mount. A container is replaced when this changes, since it is part of its paths. */
export function keyOf({ name, revision, options }: Omit<ShareUse, 'paths'>): string {
  return [name, revision, ...options].join('.').replaceAll('=', '')
}

export const shareNameOf = (key: string): string => key.replace(/\..*/s, '')

export const mountPointOf = (key: string): string => `${MOUNTED_FOLDER}/.${key}`

/** Both protocols are mounted `hard`, so I/O waits while the server is unreachable. */
export function mountOf(share: KnownShare, use: ShareUse, login?: ShareLogin): ShareMount {
  const { protocol, address, port, path } = share
  const key = keyOf(use)
  const [device, type, options] =
    protocol === 'nfs'
      ? [`${address}:${path}`, 'nfs', ['vers=4.1']]
      : // The server checks the account's rights, so any user of a container may try to write.
        [`//${address}${path}`, 'cifs', [...SMB_OPTIONS, ...use.options, ...loginOptions(login)]]
  const all = ['hard', 'nosuid', 'nodev', `port=${port}`, ...options].join(',')
  const entry = [device, mountPointOf(key), type, all].map(escaped).join(' ')
  return { key, address, port, entry, paths: use.paths }
}

const SMB_OPTIONS = ['vers=3', 'iocharset=utf8', 'file_mode=0666', 'dir_mode=0777']

function loginOptions(login: ShareLogin | undefined): string[] {
  if (login === undefined) return ['username=guest', 'password=']
  const [, domain, user] = /^(?:(.*)[\\/])?(.*)$/s.exec(login.user) ?? []
  return [...(domain ? [`domain=${domain}`] : []), `username=${user}`, `password=${login.password}`]
}

/** Escapes a field as getmntent(3) expects. */
function escaped(field: string): string {
  return field.replace(/[ \t\n\\]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`)
}

/** Explains why a project with shares cannot use the address that VMs share. */
export function ownAddressNeeded(project: string): Advised {
  return advise(`${project} needs a LAN address of its own for its shares`, 'give --no-shared')
}
