/** Where a project's files lie in its guest. */
export const PROJECT_FOLDER = '/srv/project'

/** Stands in a model for the name or address at which people reach the project. */
export const HOST_VARIABLE = 'MYCELIUM_HOST'

/**
 * All that an engine needs of a project but the contents of files: plain JSON. `model`,
 * `environment`, `givenPasswords`, `logins` and `registries` hold secrets.
 */
export interface ProjectSource {
  readonly name: string
  /**
   * One Compose file in canonical form, with the guest's paths and `$$` for `$`. The only variables
   * left in it are the `passwords` and {@link HOST_VARIABLE}.
   */
  readonly model: ComposeModel
  /** For Compose's process, literally: what `secrets` and `configs` take from there. */
  readonly environment: Readonly<Record<string, string>>
  readonly passwords: readonly WantedPassword[]
  /** The passwords that the caller has set, for the guest to remember. @default none */
  readonly givenPasswords?: Readonly<Record<string, string>>
  /** Names of passwords that are not set, and so are empty or have a default. @default none */
  readonly unsetPasswords?: readonly string[]
  /** What the guest publishes. The model has these ports without an address. */
  readonly ports: readonly ProjectPort[]
  /** Sorted; each folder comes before what is in it. */
  readonly files: readonly ProjectFile[]
  readonly archives: readonly ImageArchive[]
  readonly logins: readonly ProjectLogin[]
  /** The guest keeps its earlier settings for what these leave out. @default none */
  readonly registries?: readonly RegistrySettings[]
}

/** As `docker compose config --format json` prints it. */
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
  readonly secrets?: readonly { readonly source: string }[]
  readonly configs?: readonly { readonly source: string }[]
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

/** A variable that is not set. It keeps the value that the project had, or gets a random one. */
export interface WantedPassword {
  readonly name: string
  /** `letters`: a to z. */
  readonly form: 'alphanumeric' | 'letters' | 'hex' | 'base64'
  /** Characters; for `base64` the bytes that it encodes. */
  readonly length: number
}

export interface ProjectPort {
  readonly service: string
  /** The same in the guest and in the house. */
  readonly port: number
  readonly protocol: 'tcp' | 'udp'
  /** As `127.0.0.1`. Absent: the project's own. */
  readonly address?: string
}

/** Bytes that stay with the caller until they are asked for. */
export interface ProjectContent {
  /** In hexadecimal. */
  readonly sha256: string
  readonly size: number
}

export type ProjectFile = {
  /** Below the project's folder, as `site/index.html`; `.` is that folder. */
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

/** For `docker load`. */
export interface ImageArchive extends ProjectContent {
  /** Of its file, for people. */
  readonly name: string
}

export type ProjectLogin = {
  /** Host, with a port or not; `docker.io` for Docker Hub. */
  readonly registry: string
} & ({ readonly user: string; readonly password: string } | { readonly identityToken: string })

/** How the guest connects to one registry. Docker Hub takes no such settings. */
export interface RegistrySettings {
  /** Host, with a port or not. */
  readonly registry: string
  /** True allows HTTP, and HTTPS with any certificate. */
  readonly isPlainHttp?: boolean
  /** PEM texts by their names in Docker's `certs.d`: `*.crt`, and pairs of `*.cert` and `*.key`. */
  readonly certificates?: Readonly<Record<string, string>>
}

/** Gives a file or archive of the source. Throws, at the end at last, if it has changed since. */
export type OpenContent = (content: ProjectContent) => AsyncIterable<Uint8Array>
