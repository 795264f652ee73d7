/** The deploy state ("notes") that the guest keeps. Reading it starts no process. */
import type { AppliedModel } from '../../core/model/applied-model.ts'
import type { TakenFile } from '../../core/apply/file-merge.ts'
import type { WantedImage } from '../../core/apply/guest-model.ts'
import {
  OWN_FOLDER,
  parseComposeScript,
  type Roster,
  rosterTextOf,
} from '../../core/apply/guest-scripts.ts'
import type { HostRecord } from '../../core/apply/host-directories.ts'
import type { DeployedImages } from '../../core/apply/old-images.ts'
import { onlyTextOf } from '../../core/apply/pax.ts'
import type {
  ComposeModel,
  ProjectLogin,
  RegistrySettings,
} from '../../core/model/project-source.ts'
import type { Versions } from '../../core/apply/versions.ts'
import { type EngineApi, parseAnswer } from './engine-api.ts'
import { keptContainer } from './kept-container.ts'

type Texts = Readonly<Record<string, string>>

export interface Notes {
  readonly files: readonly TakenFile[]
  readonly writable: readonly string[]
  /** All passwords, including unused ones, since a volume may still be locked with one. */
  readonly passwords: Texts
  /** The passwords that were not generated. Older releases record only generated ones. */
  readonly givenNames?: readonly string[]
  /**
   * The last model that such a release applied. It may hold the value of a variable that returns.
   */
  readonly unrecorded?: AppliedModel | undefined
  readonly hostDirectories?: readonly HostRecord[]
  readonly logins: readonly ProjectLogin[]
  readonly registries: readonly RegistrySettings[]
  readonly images: readonly WantedImage[]
  /** Older releases do not record this. */
  readonly deployedImages?: DeployedImages
  /** The image ids by name, for each archive's hash. */
  readonly archives: Readonly<Record<string, Texts>>
  /** `definitions` and `builds` are as in `GuestModel`. */
  readonly definitions: Texts
  readonly builds: Texts
  /** The keys of the mounted shares. */
  readonly shareKeys?: readonly string[]
  /** Older releases record none, and pass them on unchanged. Read them with `versionsOf`. */
  readonly versions?: Versions | undefined
  /** The digest of `applied` and `files` when the current version was recorded. */
  readonly versionsSeal?: string
  /** The digest of the source, set once it is fully applied. */
  readonly applied: string
}

const NO_NOTES: Notes = {
  files: [],
  writable: [],
  passwords: {},
  logins: [],
  registries: [],
  images: [],
  archives: {},

  definitions: {},
  builds: {},
  applied: '',
}

/** A container that never runs. The engine reads the files of a guest's directory through it. */
interface Reader {
  readonly label: string
  readonly folder: string
}

export async function readNotes(api: EngineApi): Promise<Notes> {
  return { ...NO_NOTES, ...(parseAnswer((await readOwn(api, 'notes')) ?? '{}') as object) }
}

export async function readRoster(api: EngineApi): Promise<Roster> {
  const script = await readOwn(api, 'boot')
  return script === undefined
    ? { services: {}, stopped: [] }
    : (parseAnswer(rosterTextOf(script)) as Roster)
}

/** Returns the name and model that Compose last ran with, or undefined before the first apply. */
export async function readAppliedModel(
  api: EngineApi,
): Promise<(AppliedModel & { readonly name: string }) | undefined> {
  const script = await readOwn(api, 'compose')
  if (script === undefined) return undefined
  const { name, modelText, environment } = parseComposeScript(script)
  return { name, model: parseAnswer(modelText) as ComposeModel, environment }
}

/** Reads a file in `OWN_FOLDER`. Returns undefined if it does not exist. */
export async function readOwn(api: EngineApi, name: string): Promise<string | undefined> {
  return await readGuestFile(
    api,
    { label: 'mycelium-notes', folder: '/srv' },
    `${OWN_FOLDER}/${name}`,
  )
}

/** Reads a file below the reader's directory. Returns undefined if it does not exist. */
export async function readGuestFile(
  api: EngineApi,
  reader: Reader,
  path: string,
): Promise<string | undefined> {
  const archive = await api
    .call(`GET /containers/${await readerOf(api, reader)}/archive`, { query: { path } })
    .catch((error: unknown) => {
      // A missing container also gives 404, and must not be taken for a guest without passwords.
      if (!String(error).includes('Could not find the file')) throw error
    })
  return archive ? onlyTextOf(archive) : undefined
}

function readerOf(api: EngineApi, { label, folder }: Reader): Promise<string> {
  const HostConfig = { Binds: [`${folder}:${folder}`], NetworkMode: 'none' }
  return keptContainer(api, label, { Cmd: ['none'], HostConfig })
}
