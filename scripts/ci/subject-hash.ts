/** Hashes the files on which a subject's result depends, to tell whether that result is stale. */
import { execFileSync } from 'node:child_process'
import { createHash, hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, matchesGlob } from 'node:path'
import type { FormName, Subject } from '../subjects/subject.ts'
import { packagePath } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'
import { stepsOf, testFilesOf } from './test-sets.ts'

/** Every subject depends on these packages and paths. */
const SHARED_PACKAGES = ['interface', 'component']
const SHARED_PATHS = ['native/', 'test-support/', 'pnpm-lock.yaml']
/** These files of a package are no part of the product. */
const NOT_PRODUCT = /^(?:packages|components)\/[^/]+\/(?:(?:test|sim|bench|examples)\/|[^/]+[.]md$)/
/** A string in a source file that may be the path of a file. */
const PATH = /(?<=['"`]|\}\/)[\w./-]+[.]\w+(?=['"`])/g
/** The hash follows paths into these files, but not further. Only named packages count. */
const PRODUCT_SOURCE = /^(?:packages|components)\/[^/]+\/src\//
/** A hash includes only its own entry of the manifest, and never the results. */
const NEVER_HASHED =
  /^(?:scripts\/subjects\/(?:always|guests|network|repository|subjects)[.]ts|e2e\/results[.]json)$/

const git = (...args: readonly string[]): string =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity })

/** The files of the working tree at one moment. It reads each file at most once. */
export class Sources {
  readonly commit: string = git('rev-parse', '--short=8', 'HEAD').trim()
  readonly #files = new Set(
    git('ls-files', '-z', '--cached', '--others', '--exclude-standard')
      .split('\0')
      .filter((file) => file !== '' && !NEVER_HASHED.test(file))
      .filter((file) => existsSync(join(root, file))),
  )
  readonly #digests = new Map<string, string>()
  readonly #inputs = new Map<Subject, readonly string[]>()

  hashOf(subject: Subject, form: FormName): string {
    const all = createHash('sha256').update(JSON.stringify(stepsOf(subject, form)))
    for (const file of this.inputsOf(subject)) all.update(`${file}\0${this.#digestOf(file)}`)
    return all.digest('hex').slice(0, 16)
  }

  /** Returns the sorted paths of the files that the hashes of a subject cover. */
  inputsOf(subject: Subject): readonly string[] {
    const inputs = this.#inputs.get(subject) ?? this.#findInputs(subject)
    this.#inputs.set(subject, inputs)
    return inputs
  }

  #findInputs(subject: Subject): string[] {
    const files = [...this.#files]
    const below = (paths: readonly string[]): string[] =>
      files.filter((file) => paths.some((path) => file.startsWith(path)))
    const tests = testFilesOf(subject)
    // A package's tests also use the programs, vectors and simulations beside them.
    const owners = new Set(
      tests.flatMap((file) => /^(?:packages|components)\/[^/]+\//.exec(file) ?? []),
    )
    const beside = below([...owners].flatMap((owner) => [`${owner}test/`, `${owner}sim/`]))
    const packages = [...SHARED_PACKAGES, ...subject.packages].map((name) =>
      packagePath(`${name}/`),
    )
    const inputs = new Set([
      ...this.#withNamedFiles([
        ...tests,
        ...below([`e2e/${subject.name}/`]),
        ...this.#programsOf(subject),
      ]),
      ...beside.filter((file) => !file.endsWith('.spec.ts')),
      ...(subject.reads ?? []).flatMap((glob) => files.filter((file) => matchesGlob(file, glob))),
      ...below(packages).filter((file) => !NOT_PRODUCT.test(file)),
      ...below(SHARED_PATHS),
    ])
    return [...inputs].sort()
  }

  /** Returns the files that the npm scripts of a subject's steps name. */
  #programsOf({ short, long }: Subject): string[] {
    const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
      readonly scripts: Readonly<Record<string, string>>
    }
    return [...(short.steps ?? []), ...(long.steps ?? [])]
      .flatMap(({ script }) => scripts[script]?.split(' ') ?? [])
      .filter((word) => this.#files.has(word))
  }

  /** Adds what the files import or name by a path, such as programs and pages of the manual. */
  #withNamedFiles(files: readonly string[]): Set<string> {
    const found = new Set(files)
    for (const file of found) {
      if (!file.endsWith('.ts') || PRODUCT_SOURCE.test(file)) continue
      for (const [path] of readFileSync(join(root, file), 'utf8').matchAll(PATH)) {
        // A bare name, such as README.md, mostly belongs to a file that a test makes.
        const candidates = [join(dirname(file), path), ...(path.includes('/') ? [path] : [])]
        for (const named of candidates) if (this.#files.has(named)) found.add(named)
      }
    }
    return found
  }

  #digestOf(file: string): string {
    const digest = this.#digests.get(file) ?? hash('sha256', readFileSync(join(root, file)))
    this.#digests.set(file, digest)
    return digest
  }
}
