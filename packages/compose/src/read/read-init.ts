import type { ImageReference, RegistryLogin } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { RegistrySettings } from '../core/project-source.ts'

export interface ReadProjectInit extends AbortOptions {
  /** A Compose file, or a folder that has one under a usual name. */
  readonly path: string
  /** The Compose file of the folder `path`, and what findings call it. @default it is read */
  readonly inline?: { readonly text: string; readonly file: string }
  /** Are merged into it. @default none; for a folder its `compose.override.yaml` */
  readonly overrides?: readonly string[]
  /** @default as Compose finds it, in the letters that a VM's name may have */
  readonly name?: string | undefined
  /** @default those of `COMPOSE_PROFILES` */
  readonly profiles?: readonly string[] | undefined
  /** Set variables, and may lie anywhere. @default `.env` of the folder */
  readonly envFiles?: readonly string[] | undefined
  /** Variables that win over those of files. @default none */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** Files as `docker save` writes them; they may lie anywhere. @default none */
  readonly archives?: readonly string[]
  /** Is asked for each image that the guest will pull. @default there is none */
  readonly findLogin?: (image: ImageReference) => Promise<RegistryLogin | undefined>
  /** Is asked once, with all registries that the guest will pull from. @default no settings */
  readonly findRegistries?: (hosts: readonly string[]) => Promise<readonly RegistrySettings[]>
  /** Of Compose files and env files, with `\n` at the ends of lines. @default UTF-8 */
  readonly decode?: (bytes: Uint8Array) => string
  /**
   * Makes a new folder with mode 0700 in `parent`, for copies of the files that Compose reads.
   *
   * @default one with a random name
   */
  readonly makeFolder?: (parent: string) => Promise<string>
  /** Hears of Compose's program being fetched, which happens once, and of slow reading. */
  readonly onProgress?: (line: string) => void
}
