import type { HttpsSite } from './site.ts'
import type { ShareMount, ShareUse } from './share-mount.ts'

/** The directory of a project's files in its guest. */
export const PROJECT_FOLDER = '/srv/project'

/** The variable in a model for the host name or address at which clients reach the project. */
export const HOST_VARIABLE = 'MYCELIUM_HOST'

/**
 * Everything that an engine needs to run a project, except file contents, as plain JSON. `model`,
 * `environment`, `givenPasswords`, `logins`, `registries` and `originals` contain secrets.
 */
export interface ProjectSource {
  readonly name: string
  /**
   * One Compose file in canonical form, with the guest's paths and `$$` for `$`. The only variables
   * left in it are the `passwords`, the `outsidePasswords` and {@link HOST_VARIABLE}.
   */
  readonly model: ComposeModel
  /** The literal environment of the Compose process, from which `secrets` and `configs` read. */
  readonly environment: Readonly<Record<string, string>>
  readonly passwords: readonly WantedPassword[]
  /** The passwords that the caller has set, for the guest to remember. @default none */
  readonly givenPasswords?: Readonly<Record<string, string>>
  /**
   * The names of passwords that are not set, and so are empty or have a default.
   * @default none
   */
  readonly unsetPasswords?: readonly string[]
  /**
   * The names of unset passwords that belong to an outside service. Each keeps the project's
   * earlier value, or else is empty.
   * @default none
   */
  readonly outsidePasswords?: readonly string[]
  /** The ports that the guest publishes. The model lists them without an address. */
  readonly ports: readonly ProjectPort[]
  /** What the project serves by HTTPS. The engine adds a proxy for it. @default nothing */
  readonly https?: HttpsSite | undefined
  /** The files, sorted so that each directory precedes its contents. */
  readonly files: readonly ProjectFile[]
  /** The mounted paths outside the project directory, each before those within it. @default none */
  readonly hostDirectories?: readonly HostDirectory[]
  readonly archives: readonly ImageArchive[]
  readonly logins: readonly ProjectLogin[]
  /**
   * Registry settings. The guest keeps its earlier values for what these omit.
   * @default none
   */
  readonly registries?: readonly RegistrySettings[]
  /**
   * True creates the services without starting them, so that data can be copied in first.
   * @default false
   */
  readonly isStartDeferred?: boolean
  /**
   * The subnets in use outside the guest, such as `172.18.0.0/24`, which its networks must avoid.
   * @default the engine chooses subnets, and existing networks stay as they are
   */
  readonly reservedSubnets?: readonly string[] | undefined
  /** The shares that the model's services mount. @default none */
  readonly shares?: readonly ShareUse[]
  /** The share that stands for each host path, for later deploys. @default none */
  readonly sharePaths?: Readonly<Record<string, string>>
  /** How the guest mounts `shares`. The daemon adds this, which contains secrets. @default none */
  readonly mounts?: readonly ShareMount[]
  /** The texts that it was read from, which the guest keeps for its owner. @default none */
  readonly originals?: readonly OriginalFile[]
}

/** A Compose file or an env file, as it was written. The first of a project is its main file. */
export interface OriginalFile {
  /** The path relative to the project directory. */
  readonly path: string
  readonly text: string
}

/** A Compose model, as `docker compose config --format json` prints it. */
export interface ComposeModel {
  readonly [key: string]: unknown
  readonly services: Readonly<Record<string, ComposeService>>
  readonly volumes?: Readonly<Record<string, ComposeResource>>
  readonly networks?: Readonly<Record<string, ComposeResource>>
  readonly secrets?: Readonly<Record<string, ComposeResource>>
  readonly configs?: Readonly<Record<string, ComposeResource>>
}

export interface ComposeService {
  readonly [key: string]: unknown
  readonly image?: string
  readonly build?: {
    readonly [key: string]: unknown
    readonly context: string
    readonly dockerfile?: string
  }
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>
  readonly environment?: Readonly<Record<string, string | null>>
  readonly labels?: Readonly<Record<string, string>>
  readonly ports?: readonly ComposePort[]
  readonly volumes?: readonly ComposeMount[]
  readonly secrets?: readonly { readonly source: string; readonly target?: string }[]
  readonly configs?: readonly { readonly source: string; readonly target?: string }[]
}

export function replicasOf({ scale, deploy }: ComposeService): number {
  return Number(scale ?? (deploy as { replicas?: number } | undefined)?.replicas ?? 1)
}

export interface ComposePort {
  readonly target: number
  readonly published?: string
  readonly host_ip?: string
  readonly protocol?: string
}

export interface ComposeMount {
  readonly type: string
  readonly source?: string
  readonly target: string
  readonly read_only?: boolean
  readonly bind?: { readonly create_host_path?: boolean }
}

/** A volume, network, secret or config. */
export interface ComposeResource {
  readonly [key: string]: unknown
  readonly external?: boolean
  readonly driver?: string
  readonly driver_opts?: Readonly<Record<string, string>>
  readonly file?: string
  readonly environment?: string
}

/** An unset password variable. It keeps the project's earlier value, or gets a random one. */
export interface WantedPassword {
  readonly name: string
  /** The alphabet. `letters` is a to z. */
  readonly form: 'alphanumeric' | 'letters' | 'hex' | 'base64' | 'uuid'
  /** The length in characters or, for `base64`, in encoded bytes. */
  readonly length: number
  /** True if a project that runs with an empty value keeps it. Otherwise its deploy fails. */
  readonly mayStayEmpty?: boolean
}

export interface ProjectPort {
  readonly service: string
  /** The port number, which is the same in the guest and on the LAN. */
  readonly port: number
  readonly protocol: 'tcp' | 'udp'
  /** The address to publish on, such as `127.0.0.1`. The default is the project's own. */
  readonly address?: string
  /** True if the file's `ports` do not have it, and it comes from other keys or from a store. */
  readonly isInferred?: boolean
}

/** Identifies file content, which stays with the caller until it is requested. */
export interface ProjectContent {
  /** The content's hash, in hexadecimal. */
  readonly sha256: string
  readonly size: number
}

export type ProjectFile = {
  /** The path relative to the project directory, such as `site/index.html`, or `.` for the root. */
  readonly path: string
  /** Permission bits. */
  readonly mode: number
  readonly uid: number
  readonly gid: number
} & (
  | ({ readonly kind: 'file' } & ProjectContent)
  | { readonly kind: 'folder' }
  | { readonly kind: 'link'; readonly target: string }
)

/** A directory or file that the guest keeps in place of one outside the project directory. */
export interface HostDirectory {
  /** The path on the machine that deploys. */
  readonly path: string
  readonly guestPath: string
  /** Where the project's files mount it. */
  readonly spot: { readonly file: string; readonly line?: number }
  /** The kind, the permission bits and the owner with which the guest creates it. */
  readonly kind: 'folder' | 'file'
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** True if `path` has data, and is not within another host directory. It never starts empty. */
  readonly hasFiles: boolean
  /** Its first contents. The first entry is the directory itself, under any name. */
  readonly imported?: readonly ProjectFile[]
}

/** An image archive for `docker load`. */
export interface ImageArchive extends ProjectContent {
  /** The archive's file name, for display. */
  readonly name: string
}

/** The credentials for one registry. */
export type ProjectLogin = {
  /** The host, with an optional port. Docker Hub is `docker.io`. */
  readonly registry: string
} & ({ readonly user: string; readonly password: string } | { readonly identityToken: string })

/** How the guest connects to one registry. Docker Hub takes no such settings. */
export interface RegistrySettings {
  /** The host, with an optional port. */
  readonly registry: string
  /** True allows HTTP, and HTTPS with any certificate. */
  readonly isPlainHttp?: boolean
  /** PEM texts by their names in Docker's `certs.d`: `*.crt`, and pairs of `*.cert` and `*.key`. */
  readonly certificates?: Readonly<Record<string, string>>
}

/** Streams a file or archive of the source. Throws, at the latest at the end, if it has changed. */
export type OpenContent = (content: ProjectContent) => AsyncIterable<Uint8Array>
