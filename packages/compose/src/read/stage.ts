/** A private folder with checked copies of all that Compose reads. See ADR 0042. */
import { execFile } from 'node:child_process'
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { explainComplaints } from '../core/read/complaints.ts'
import { type Finding, type OutlineEntry, remarksOn, type Spot } from '../core/read/outline.ts'
import { type EnvRole, outlineEnvFile, unescaped } from '../core/read/variables.ts'
import { ProjectRefusedError } from '../errors.ts'
import { makePrivateFolder, type PrivateFolder } from './private-folder.ts'
import { reasonOf } from './project-folder.ts'
import type { ReadProjectInit } from './read-init.ts'

/** Of a Compose file or an env file. Large ones have 50 KB. */
export const TEXT_BYTES_MAX = 1_048_576
const TEXTS_MAX = 1_024
const MODEL_BYTES_MAX = 16_777_216
/** It takes a tenth of a second. */
const CONFIG_TIMEOUT_MS = 120_000

export class Stage {
  readonly folder: string
  readonly findings: Finding[] = []
  outline: readonly OutlineEntry[] = []
  /** For what has no nearer place. */
  firstFile = ''
  /** Set variables; of this machine. */
  envFiles: readonly string[] = []
  /** Those of included files, which count only where `envFiles` do not set a variable. */
  readonly includedEnvFiles: string[] = []
  readonly #root: PrivateFolder
  readonly #init: ReadProjectInit
  /** Compose gets only those of the caller's variables that the files mention. */
  readonly #words = new Set(['HOME', 'COMPOSE_PROFILES', 'COMPOSE_PROJECT_NAME'])
  readonly #copies = new Map<string, string>()
  #textCount = 0

  private constructor(root: PrivateFolder, folder: string, init: ReadProjectInit) {
    this.#root = root
    this.folder = folder
    this.#init = init
  }

  static async open(folder: string, init: ReadProjectInit): Promise<Stage> {
    return new Stage(await makePrivateFolder(init.makeFolder), folder, init)
  }

  /** Compose cannot be asked after this. Files can still be read. */
  async removeCopies(): Promise<void> {
    await this.#root.remove()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.removeCopies()
  }

  get environment(): Record<string, string> {
    const mentioned = Object.entries(this.#init.environment ?? {}).flatMap(([name, value]) =>
      value !== undefined && this.#words.has(name) ? [[name, value] as const] : [],
    )
    return { HOME: homedir(), ...Object.fromEntries(mentioned), PWD: this.folder }
  }

  /** The copy has the whole path, so that `..` means in it what it means here. */
  copyOf(path: string): string {
    return join(this.#root.path, path)
  }

  /** @throws {ProjectRefusedError} if anything was refused so far */
  check(): void {
    if (this.findings.some(({ severity }) => severity === 'refusal'))
      throw new ProjectRefusedError(this.findings)
  }

  refuse(spot: Spot, message: string): never {
    remarksOn(spot, this.findings).refuse(message)
    throw new ProjectRefusedError(this.findings)
  }

  /** @param spot - names it */
  async read(path: string, spot: Spot = { file: '' }): Promise<string> {
    const { decode = (bytes) => new TextDecoder().decode(bytes).replaceAll('\r\n', '\n') } =
      this.#init
    const file = relative(this.folder, path)
    let text: string
    try {
      if (++this.#textCount > TEXTS_MAX)
        throw new Error(`a project has at most ${TEXTS_MAX} such files`)
      const found = await stat(path)
      if (!found.isFile() && path !== '/dev/null') throw new Error('it is no file')
      if (found.size > TEXT_BYTES_MAX) throw new Error(`it has more than ${TEXT_BYTES_MAX} bytes`)
      text = decode(await readFile(path))
    } catch (error) {
      this.refuse(spot, `${file} cannot be read: ${reasonOf(error)}`)
    }
    return text
  }

  /** A copy whose paths were checked is never replaced by one whose were not. */
  async write(path: string, text: string): Promise<void> {
    if ((this.#copies.get(path) ?? text) !== text) {
      const file = relative(this.folder, path)
      this.refuse({ file: '' }, `${file} is named as a Compose file and as an env file`)
    }
    this.#copies.set(path, text)
    for (const [word] of text.matchAll(/\w+/g)) this.#words.add(word)
    await mkdir(dirname(this.copyOf(path)), { recursive: true })
    await writeFile(this.copyOf(path), text, { mode: 0o600 })
  }

  addOutline(entries: readonly OutlineEntry[]): void {
    this.outline = [...this.outline, ...entries]
    const garbled = entries.find(({ value }) => value?.includes('\ufffd'))
    if (garbled) this.refuse(garbled, 'this is not UTF-8. To do: save the file as that')
    for (const entry of entries.filter(({ value = '' }) => /^[“„‘].*[”“’]$/.test(value))) {
      remarksOn(entry, this.findings).warn('curly quotes are part of the value. To do: write "')
    }
  }

  async addEnvFile(path: string, role: EnvRole, spot?: Spot): Promise<void> {
    const text = await this.read(path, spot)
    this.addOutline(outlineEnvFile(text, relative(this.folder, path), role))
    await this.write(path, text)
  }

  /** A text with its variables replaced, as Compose does it. */
  async evaluate(
    text: string,
    from: Pick<ConfigInit, 'values' | 'envFiles'> = {},
  ): Promise<string> {
    if (!text.includes('$')) return text
    const additions = { services: {}, 'x-value': text }
    const said = await this.config({ name: 'value', files: [], additions, ...from, isQuiet: true })
    return unescaped((JSON.parse(said) as typeof additions)['x-value'])
  }

  /** @returns JSON, with the paths of this machine */
  async config({
    name,
    files,
    additions,
    values,
    envFiles = this.envFiles,
    isQuiet,
  }: ConfigInit): Promise<string> {
    const { signal, profiles = [], onProgress } = this.#init
    const last = join(this.folder, `.mycelium-additions-${this.#copies.size}.json`)
    await this.write(last, JSON.stringify(additions))
    const { command } = await prepareComposeProgram({
      ...(signal && { signal }),
      ...(onProgress && { onProgress }),
    })
    const [program = '', ...args] = [
      ...command,
      `--project-directory=${this.copyOf(this.folder)}`,
      ...(name === undefined ? [] : [`--project-name=${name}`]),
      ...profiles.map((profile) => `--profile=${profile}`),
      '--env-file=/dev/null',
      ...envFiles.map((path) => `--env-file=${this.copyOf(path)}`),
      ...[...files, last].map((path) => `--file=${this.copyOf(path)}`),
      'config',
      '--format=json',
    ]
    const { environment, outline, firstFile: file } = this
    const cwd = this.copyOf(this.folder)
    const options = {
      cwd,
      env: { ...environment, ...values },
      signal,
      timeout: CONFIG_TIMEOUT_MS,
      maxBuffer: MODEL_BYTES_MAX,
    }
    const [failure, stdout, stderr] = await new Promise<[string, string, string]>((resolve) => {
      execFile(program, args, options, (error, ...said) => {
        resolve([error ? `Compose ended with ${error.code ?? error.signal}` : '', ...said])
      }).stdin?.end()
    })
    signal?.throwIfAborted()
    const text = `${stderr}\n${failure}`.replaceAll(`${cwd}/`, '').replaceAll(this.#root.path, '')
    const hasFailed = failure !== ''
    if (hasFailed || !isQuiet)
      explainComplaints({ text, hasFailed, outline, environment, file }, this.findings)
    if (hasFailed) this.check()
    return stdout.replaceAll(this.#root.path, '')
  }
}

interface ConfigInit {
  readonly name: string | undefined
  readonly files: readonly string[]
  /** One more file. */
  readonly additions: object
  /** Of variables, beside the caller's. */
  readonly values?: Readonly<Record<string, string>>
  /** Later ones win. @default the project's */
  readonly envFiles?: readonly string[]
  /** Its warnings are dropped. */
  readonly isQuiet?: boolean
}
