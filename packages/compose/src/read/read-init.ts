import type { ImageReference, RegistryLogin } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { HttpsRequest } from '../core/https/plan-site.ts'
import type { HttpsSetting } from '../core/model/site.ts'
import type { RegistrySettings } from '../core/model/project-source.ts'
import type { KnownShare } from '../core/model/share-mount.ts'

/** The options of `readProject`. */
export interface ReadProjectInit extends AbortOptions {
  /** A Compose file, or a directory that has one under a default name. */
  readonly path: string
  /**
   * The text of the Compose file for the directory `path`, and its name in findings.
   * @default it is read from disk
   */
  readonly inline?: { readonly text: string; readonly file: string }
  /**
   * Files to merge into the Compose file.
   * @default none; for a directory, its `compose.override.yaml`
   */
  readonly overrides?: readonly string[]
  /**
   * The project name.
   * @default Compose's choice, reduced to the characters of a VM name
   */
  readonly name?: string | undefined
  /**
   * The profiles to enable.
   * @default those of `COMPOSE_PROFILES`
   */
  readonly profiles?: readonly string[] | undefined
  /**
   * Files that set variables. They may be anywhere.
   * @default the directory's `.env`
   */
  readonly envFiles?: readonly string[] | undefined
  /**
   * Variables that override those of the files.
   * @default none
   */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /**
   * Image archives from `docker save`. They may be anywhere.
   * @default none
   */
  readonly archives?: readonly string[]
  /**
   * Mounted paths outside the project directory, or directories above them, whose files the guest
   * gets once. They may be anywhere.
   * @default none
   */
  readonly imports?: readonly string[] | undefined
  /**
   * Whether `expose` and the labels for a reverse proxy may publish a port.
   * @default true
   */
  readonly mayGuessPorts?: boolean
  /**
   * Finds the credentials for an image that the guest will pull.
   * @default no credentials
   */
  readonly findLogin?: (image: ImageReference) => Promise<RegistryLogin | undefined>
  /**
   * Called once, with all registries that the guest will pull from.
   * @default no settings
   */
  readonly findRegistries?: (hosts: readonly string[]) => Promise<readonly RegistrySettings[]>
  /**
   * The share that stands for each host path and the paths below it. A relative path begins at the
   * project directory. An empty name withdraws the choice of an earlier deploy.
   * @default none
   */
  readonly sharePaths?: Readonly<Record<string, string>> | undefined
  /**
   * Returns the added shares, and the `sharePaths` of the project's last deploy.
   * @default none
   */
  readonly findShares?: (project: string) => Promise<{
    readonly known: readonly KnownShare[]
    readonly paths: Readonly<Record<string, string>>
  }>
  /**
   * The routes to serve by HTTPS.
   * @default those of the last deploy; for a new project in a domain, those of its file
   */
  readonly https?: HttpsRequest | undefined
  /**
   * Returns the network's domain, and the project's choice at its last deploy.
   * @default a new project without a domain, in a network called `network`
   */
  readonly findHttps?: (project: string) => Promise<HttpsSetting | undefined>
  /**
   * Decodes Compose files and env files, and normalizes line endings to LF.
   * @default UTF-8
   */
  readonly decode?: (bytes: Uint8Array) => string
  /**
   * Creates a directory with mode 0700 in `parent`, for copies of the files that Compose reads.
   * @default one with a random name
   */
  readonly makeFolder?: (parent: string) => Promise<string>
  /** Reports the one-time download of Compose, and slow reading. */
  readonly onProgress?: (line: string) => void
}
