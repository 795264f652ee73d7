import { existsSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join, resolve } from 'node:path'
import { unquoted } from '../core/typed-text.ts'
import { UsageError } from '../errors.ts'

/** The file system locations of a node. */
export interface Paths {
  /** The directory with `config.yaml` and `config.d/*.yaml`. */
  readonly configFolder: string
  /** The directory with the node's state, mode 0700. */
  readonly dataFolder: string
  /** The admin socket. */
  readonly socket: string
}

export interface PathsInit {
  readonly isRoot: boolean
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly dataDir?: string
  readonly configDir?: string
}

/** The maximum length of a socket path: `sun_path` of unix(7) without its terminating zero. */
export const SOCKET_BYTES_MAX = 107

/**
 * Resolves a node's paths. Root gets those of a system service, other users those of the XDG base
 * directory specification. A given `dataDir` (or `MYCELIUM_DATA_DIR`) also holds the socket, so
 * that several nodes can run side by side.
 *
 * @throws {UsageError} if the socket path is too long, or the data directory is in /proc
 */
export function resolvePaths({ isRoot, environment, ...init }: PathsInit): Paths {
  const dataDir = init.dataDir ?? pathIn(environment['MYCELIUM_DATA_DIR'])
  const configDir = init.configDir ?? pathIn(environment['MYCELIUM_CONFIG_DIR'])
  const standard = isRoot ? systemPaths() : userPaths(environment)
  const paths = {
    configFolder: configDir === undefined ? standard.configFolder : resolve(configDir),
    dataFolder: dataDir === undefined ? standard.dataFolder : resolve(dataDir),
    socket: dataDir === undefined ? standard.socket : socketIn(resolve(dataDir)),
  }
  // Nothing can be created in /proc, and a recursive mkdir retries forever (Node 24).
  if (/^\/proc(\/|$)/.test(paths.dataFolder)) {
    throw new UsageError(`the data directory ${paths.dataFolder} is in /proc: choose another`)
  }
  const bytes = Buffer.byteLength(paths.socket)
  if (bytes > SOCKET_BYTES_MAX) {
    throw new UsageError(
      `the socket ${paths.socket} has a path of ${bytes} bytes, at most ${SOCKET_BYTES_MAX} are ` +
        'possible: choose a shorter --data-dir',
    )
  }
  return paths
}

/** Returns the path in an environment variable, unquoted unless a file has exactly that name. */
export function pathIn(text: string | undefined): string | undefined {
  return text === undefined || existsSync(text) ? text : unquoted(text)
}

/** Returns the admin socket of a node whose data directory was given explicitly. */
export function socketIn(dataFolder: string): string {
  return join(dataFolder, 'mycelium.sock')
}

/** Returns the default paths for root. */
export function systemPaths(): Paths {
  return {
    configFolder: '/etc/mycelium',
    dataFolder: '/var/lib/mycelium',
    socket: '/run/mycelium/mycelium.sock',
  }
}

function homeOfUser(): string {
  try {
    return userInfo().homedir
  } catch (cause) {
    throw new UsageError('this user has no home directory: set HOME', { cause })
  }
}

function userPaths(environment: PathsInit['environment']): Paths {
  // An empty variable counts as unset, or the path would depend on the working directory.
  const home = environment['HOME'] || homeOfUser()
  const at = (variable: string, standard: string): string =>
    join(environment[variable] || join(home, standard), 'mycelium')
  const dataFolder = at('XDG_STATE_HOME', '.local/state')
  const runtime = environment['XDG_RUNTIME_DIR']
  return {
    configFolder: at('XDG_CONFIG_HOME', '.config'),
    dataFolder,
    // Without a runtime directory, the socket goes into the data directory, which is also private.
    socket: join(runtime ? join(runtime, 'mycelium') : dataFolder, 'mycelium.sock'),
  }
}

/** The name, without its suffix, of the systemd units with which root reboots for the daemon. */
export const REBOOT_UNIT = 'mycelium-reboot'

/**
 * Returns the file by which the daemon asks {@link REBOOT_UNIT} for a reboot. Its name is the boot
 * id as systemd spells it, so that a request cannot end the next boot too.
 */
export function rebootRequestIn(dataFolder: string, bootId: string): string {
  return join(dataFolder, 'reboot-requests', bootId.replaceAll('-', ''))
}

/**
 * The drop-in that lifts the unit's sandbox for Kubernetes. Its name sorts last, because a later
 * `ReadWritePaths` would give the daemon a mount namespace of its own again.
 */
export const KUBERNETES_DROP_IN_PATH = '/etc/systemd/system/mycelium.service.d/zz-kubernetes.conf'
