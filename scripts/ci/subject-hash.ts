/** Hashes the files on which a subject's result depends, to tell whether that result is stale. */
import { createHash, hash } from 'node:crypto'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FormName, Subject } from '../subjects/subject.ts'
import { PACKAGE_NAMES, packagePath } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'
import { git } from './commits.ts'
import { productOf, References } from './references.ts'
import { stepsOf } from './test-sets.ts'

/** The files that install and build what every subject runs. */
const BUILD = /^(?:scripts\/(?:build\/|with-node)|package[.]json|pnpm-|tsconfig|tsup[.]config)/
/** The code that the tests of many subjects share. */
const SHARED = [
  /^(?:test-support|e2e\/support|scripts\/ci|scripts\/subjects)\//,
  /^packages\/node\/test\/(?!.*[.]spec[.]ts$)/,
  /^vitest[.]config[.]ts$/,
]
/** A hash includes only its own entry of the manifest, and never what records the results. */
const NEVER_HASHED = [
  /^scripts\/subjects\/(?:always|guests|network|repository|subjects)[.]ts$/,
  /^e2e\/(?:results[.]json|frozen-commit)$/,
]

/** The fields of a package.json that matter here. */
interface Manifest {
  readonly scripts?: Readonly<Record<string, string>>
  readonly files?: readonly string[]
  readonly bin?: object
  readonly dependencies?: object
  readonly peerDependencies?: object
  readonly devDependencies?: object
}

/** The sorted paths of the files on which a form depends. */
export interface Inputs {
  /** All that it runs. */
  readonly all: readonly string[]
  /** Its tests without the code that subjects share, and the packages that its entry names. */
  readonly own: readonly string[]
}

export interface Hashes {
  /** The hash of all that a form runs. */
  readonly hash: string
  /** The hash of its own tests, and of the packages that its entry names. */
  readonly ownHash: string
}

/** The files of the working tree at one moment. */
export class Sources {
  readonly commit: string = git('rev-parse', '--short=8', 'HEAD').trim()
  readonly #files = git('ls-files', '-z', '--cached', '--others', '--exclude-standard')
    .split('\0')
    .filter((file) => file !== '' && !matchesAny(file, NEVER_HASHED))
    .filter((file) => existsSync(join(root, file)))
    .sort()
  readonly #products = Map.groupBy(this.#files, productOf)
  readonly #references = new References()
  readonly #digests = new Map<string, string>()

  hashesOf(subject: Subject, form: FormName): Hashes {
    const steps = JSON.stringify(stepsOf(subject, form))
    const { all, own } = this.inputsOf(subject, form)
    return { hash: this.#hash(all, steps), ownHash: this.#hash(own, steps) }
  }

  /** Returns the hash of all packages and their build, without any tests. */
  hashOfProduct(): string {
    return this.#hash(this.#sorted([...this.#filesOf(PACKAGE_NAMES), ...this.#build()]))
  }

  inputsOf(subject: Subject, form: FormName): Inputs {
    const steps = stepsOf(subject, form)
    const { scripts = {} } = manifestAt('.')
    const words = steps.flatMap(({ script, args, report }) => [
      ...(scripts[script]?.split(' ') ?? []),
      ...args,
      ...(report === 'vitest' ? ['vitest.config.ts'] : []),
    ])
    const patterns = [`e2e/${subject.name}/**`, ...(subject.reads ?? [])]
    const used = this.#references.usedBy([
      ...this.#sorted(words),
      ...words.filter((word) => productOf(word) !== undefined),
      ...this.#sorted(globSync(patterns, { cwd: root, exclude: ['**/node_modules'] })),
    ])
    const tests = [...used.files, ...this.#beside(words)]
    const packages = withImports([...subject.packages, ...used.packages])
    return {
      all: this.#sorted([...tests, ...this.#filesOf(packages), ...this.#build()]),
      own: this.#sorted([
        ...tests.filter((file) => !matchesAny(file, [...SHARED, BUILD])),
        ...this.#filesOf(subject.packages),
      ]),
    }
  }

  /** Returns the programs, vectors and simulations in the packages of some test files. */
  #beside(tests: readonly string[]): string[] {
    const owners = new Set(tests.flatMap((file) => /^\w+\/[^/]+\/(?=test\/)/.exec(file) ?? []))
    const directories = [...owners].flatMap((owner) => [`${owner}test/`, `${owner}sim/`])
    return this.#files.filter(
      (file) => !file.endsWith('.spec.ts') && directories.some((one) => file.startsWith(one)),
    )
  }

  /** Returns the product files of packages, with the C++ sources if one of them has native code. */
  #filesOf(packages: readonly string[]): string[] {
    const manifests = packages.map((name) => manifestAt(packagePath(name)))
    const isNative = manifests.some(({ files }) => files?.includes('prebuilds'))
    return [
      ...packages.flatMap((name) => this.#products.get(name) ?? []),
      ...this.#files.filter((file) => isNative && /^native\/(?!test|bench|.*[.]md$)/.test(file)),
    ]
  }

  /** Returns the build scripts, and the shared code that they import. */
  #build(): string[] {
    const scripts = this.#files.filter((file) => BUILD.test(file))
    const { files } = this.#references.usedBy(scripts.filter((file) => file.endsWith('.ts')))
    return [...scripts, ...files.values().filter((file) => matchesAny(file, SHARED))]
  }

  /** Returns those of the paths that are files of the working tree, sorted and each once. */
  #sorted(paths: readonly string[]): string[] {
    const wanted = new Set(paths)
    return this.#files.filter((file) => wanted.has(file))
  }

  #hash(files: readonly string[], start = ''): string {
    const digestOf = (file: string): string => hash('sha256', readFileSync(join(root, file)))
    const all = createHash('sha256').update(start)
    for (const file of files) {
      all.update(`${file}\0${this.#digests.getOrInsertComputed(file, digestOf)}`)
    }
    return all.digest('hex').slice(0, 16)
  }
}

function matchesAny(file: string, patterns: readonly RegExp[]): boolean {
  return patterns.some((pattern) => pattern.test(file))
}

function manifestAt(directory: string): Manifest {
  return JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8')) as Manifest
}

/** Adds the packages that the packages import. A command's bundle contains its devDependencies. */
function withImports(names: readonly string[]): string[] {
  const found = new Set(names.filter((name) => PACKAGE_NAMES.includes(name)))
  for (const name of found) {
    const { dependencies, peerDependencies, devDependencies, bin } = manifestAt(packagePath(name))
    const all = { ...dependencies, ...peerDependencies, ...(bin && devDependencies) }
    for (const other of PACKAGE_NAMES) if (`@mycelium/${other}` in all) found.add(other)
  }
  return [...found]
}
