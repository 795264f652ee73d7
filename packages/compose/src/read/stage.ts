/** A private directory with checked copies of every file that Compose reads. See ADR 0042. */
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { advise, type Advised } from '@mycelium/interface/errors'
import { isWithin } from '../core/apply/file-merge.ts'
import { explainComplaints } from '../core/read/complaints.ts'
import { findOversized } from '../core/read/expansion.ts'
import { type Remark, type OutlineEntry, remarksOn, type Spot } from '../core/model/outline.ts'
import { envLine, type EnvRole, outlineEnvFile, unescaped } from '../core/model/variables.ts'
import { ProjectRefusedError } from '../errors.ts'
import {
  type Checkout,
  notPastedMessage,
  type Pasted,
  PASTED_HOME,
  type StageInit,
} from './pasted.ts'
import { makePrivateFolder, type PrivateFolder } from './private-folder.ts'
import { isThere, pathInside, reasonOf } from './project-folder.ts'
import { runConfig } from './run-config.ts'

/** The maximum size of a Compose file or an env file. Large ones are about 50 KB. */
export const TEXT_BYTES_MAX = 1_048_576
const TEXTS_MAX = 1_024

export class Stage {
  readonly folder: string
  readonly findings: Remark[] = []
  outline: readonly OutlineEntry[] = []
  /** The file to report for findings that have no more precise location. */
  firstFile = ''
  /** The local paths of the env files that set variables. */
  envFiles: readonly string[] = []
  /** The env files of included files. They apply only to variables that `envFiles` do not set. */
  readonly includedEnvFiles: string[] = []
  /** The paths in Compose's output that the files give relative to a directory of the project. */
  readonly relativePaths: Set<string> = new Set()
  readonly #root: PrivateFolder
  readonly #init: StageInit
  /** Compose gets only those of the caller's variables that the files mention. */
  readonly #words = new Set(['HOME', 'COMPOSE_PROFILES', 'COMPOSE_PROJECT_NAME'])
  readonly #copies = new Map<string, string>()
  /** The files that were read, and the env files that were staged. Many services may name one. */
  readonly #texts = new Map<string, string>()
  readonly #stagedEnvFiles = new Set<string>()

  private constructor(root: PrivateFolder, folder: string, init: StageInit) {
    this.#root = root
    this.folder = folder
    this.#init = init
    if (init.pasted?.env !== undefined) this.#texts.set(join(folder, '.env'), init.pasted.env)
  }

  static async open(folder: string, init: StageInit): Promise<Stage> {
    return new Stage(await makePrivateFolder(init.makeFolder), folder, init)
  }

  /** Deletes the copies. After this, files can still be read, but Compose cannot be run. */
  async removeCopies(): Promise<void> {
    await this.#root.remove()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.removeCopies()
  }

  get signal(): AbortSignal | undefined {
    return this.#init.signal
  }

  /** Present if the project is only text. Nothing may then depend on this machine's files. */
  get pasted(): Pasted | undefined {
    return this.#init.pasted
  }

  /** Present if the project is in a repository. Nothing may then depend on other files. */
  get checkout(): Checkout | undefined {
    return this.#init.checkout
  }

  /** Present if the project comes from a caller who has no rights on this machine. */
  get confined(): Pasted | Checkout | undefined {
    return this.pasted ?? this.checkout
  }

  /** The Compose files and env files that have been read, by their local paths. */
  get texts(): ReadonlyMap<string, string> {
    return this.#texts
  }

  /** True if the path exists for the project. */
  has(path: string): boolean {
    if (this.checkout && !isWithin(path, this.checkout.root)) return false
    return this.pasted ? this.#texts.has(path) : isThere(path)
  }

  /** Returns a path relative to the project directory, or undefined if it leads outside. */
  inside(path: string): string | undefined {
    const whole = resolve(this.folder, path)
    if (this.checkout && !isWithin(whole, this.checkout.root)) return undefined
    if (!this.pasted) return pathInside(this.folder, path)
    return isWithin(whole, this.folder) ? relative(this.folder, whole) || '.' : undefined
  }

  get isRefused(): boolean {
    return this.findings.some(({ severity }) => severity === 'refusal')
  }

  get environment(): Record<string, string> {
    const mentioned = Object.entries(this.#init.environment ?? {}).flatMap(([name, value]) =>
      value !== undefined && this.#words.has(name) ? [[name, value] as const] : [],
    )
    const home = this.confined ? PASTED_HOME : homedir()
    return { HOME: home, ...Object.fromEntries(mentioned), PWD: this.folder }
  }

  /**
   * Returns the path of a file's copy. It keeps the full path, so that `..` resolves the same way.
   */
  copyOf(path: string): string {
    return join(this.#root.path, path)
  }

  /** @throws {ProjectRefusedError} if anything has been refused so far */
  check(): void {
    if (this.isRefused) throw new ProjectRefusedError(this.findings)
  }

  refuse(spot: Spot, message: string | Advised): never {
    remarksOn(spot, this.findings).refuse(message)
    throw new ProjectRefusedError(this.findings)
  }

  /**
   * Reads a text file.
   * @param spot - where the file is referred to, for errors
   */
  async read(path: string, spot: Spot = { file: '' }): Promise<string> {
    const { decode = (bytes) => new TextDecoder().decode(bytes).replaceAll('\r\n', '\n') } =
      this.#init
    const file = relative(this.folder, path)
    this.signal?.throwIfAborted()
    let text = this.#texts.get(path)
    if (text !== undefined) return text
    if (this.pasted) this.refuse(spot, notPastedMessage(file))
    try {
      if (this.#texts.size >= TEXTS_MAX)
        throw new Error(`a project has at most ${TEXTS_MAX} such files`)
      const found = await stat(path)
      if (!found.isFile() && path !== '/dev/null') throw new Error('it is not a regular file')
      if (found.size > TEXT_BYTES_MAX) throw new Error(`it has more than ${TEXT_BYTES_MAX} bytes`)
      text = decode(await readFile(path))
    } catch (error) {
      this.refuse(spot, `${file} cannot be read: ${reasonOf(error)}`)
    }
    this.#texts.set(path, text)
    return text
  }

  /** Writes a copy. A copy whose paths were checked is never replaced by an unchecked one. */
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
    if (garbled) this.refuse(garbled, advise('this is not UTF-8', 'save the file as UTF-8'))
    for (const entry of entries.filter(({ value = '' }) => /^[“„‘].*[”“’]$/.test(value))) {
      remarksOn(entry, this.findings).warn(advise('curly quotes are part of the value', 'write "'))
    }
  }

  async addEnvFile(path: string, role: EnvRole, spot?: Spot): Promise<void> {
    const key = `${role} ${path}`
    if (this.#stagedEnvFiles.has(key)) return
    this.#stagedEnvFiles.add(key)
    const text = await this.read(path, spot)
    this.addOutline(outlineEnvFile(text, relative(this.folder, path), role))
    await this.write(path, text)
  }

  /** Interpolates the variables in a text, using Compose itself. */
  async evaluate(
    text: string,
    from: Pick<ConfigInit, 'values' | 'envFiles'> = {},
  ): Promise<string> {
    if (!text.includes('$')) return text
    const additions = { services: {}, 'x-value': text }
    const said = await this.config({ name: 'value', files: [], additions, ...from, isQuiet: true })
    return unescaped((JSON.parse(said) as typeof additions)['x-value'])
  }

  /** Runs `compose config`, and returns its JSON with the original local paths. */
  async config({
    name,
    files,
    additions,
    values,
    envFiles = this.envFiles,
    isQuiet,
  }: ConfigInit): Promise<string> {
    const { signal, profiles = [], onProgress } = this.#init
    const { environment, outline, firstFile: file } = this
    const oversized = findOversized(outline, environment)
    if (oversized) this.refuse(oversized.entry, oversized.message)
    const last = join(this.folder, `.mycelium-additions-${this.#copies.size}.json`)
    await this.write(last, JSON.stringify(additions))
    const { env, around } = await this.#passValues(values ?? {})
    const { command } =
      this.confined ??
      (await prepareComposeProgram({
        ...(signal && { signal }),
        ...(onProgress && { onProgress }),
      }))
    const words = [
      ...command,
      `--project-directory=${this.copyOf(this.folder)}`,
      ...(name === undefined ? [] : [`--project-name=${name}`]),
      ...profiles.map((profile) => `--profile=${profile}`),
      '--env-file=/dev/null',
      ...[...around, ...envFiles, ...around].map((path) => `--env-file=${this.copyOf(path)}`),
      ...[...files, last].map((path) => `--file=${this.copyOf(path)}`),
      'config',
      '--format=json',
    ]
    const cwd = this.copyOf(this.folder)
    const { stdout, stderr, failure, exceeded } = await runConfig(words, { cwd, env, signal })
    if (exceeded !== undefined) {
      this.refuse(
        { file },
        advise(
          'with its variables and env files the project is too large: Compose needs more than ' +
            `${exceeded} for it`,
          'mount large values as files, or split the project',
        ),
      )
    }
    const text = `${stderr}\n${failure}`.replaceAll(`${cwd}/`, '').replaceAll(this.#root.path, '')
    const hasFailed = failure !== ''
    const explainMissing = this.pasted && notPastedMessage
    const complaints = { text, hasFailed, outline, environment, values, file, explainMissing }
    if (hasFailed || !isQuiet) explainComplaints(complaints, this.findings)
    if (hasFailed) this.check()
    const parts = stdout.split(this.#root.path)
    for (const part of parts.slice(1)) this.relativePaths.add(unescaped(part.split('"', 1).join()))
    return parts.join('')
  }

  /**
   * A project must not choose variables for the programs that confine Compose, so its values go
   * into an env file. That is read before the others, which may use it, and after them, to win.
   */
  async #passValues(
    values: Readonly<Record<string, string>>,
  ): Promise<{ readonly env: Record<string, string>; readonly around: readonly string[] }> {
    if (!this.confined) return { env: { ...this.environment, ...values }, around: [] }
    const path = join(this.folder, `.mycelium-values-${this.#copies.size}.env`)
    await this.write(path, Object.entries(values).map(envLine).join('\n'))
    return { env: this.environment, around: [path] }
  }
}

export interface ConfigInit {
  readonly name: string | undefined
  readonly files: readonly string[]
  /** An additional Compose file to merge last. */
  readonly additions: object
  /** Variables in addition to the caller's. */
  readonly values?: Readonly<Record<string, string>>
  /**
   * The env files, of which later ones win.
   * @default the project's
   */
  readonly envFiles?: readonly string[]
  /** Drops Compose's warnings. */
  readonly isQuiet?: boolean
}
