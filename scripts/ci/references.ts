/**
 * Finds the files and packages that test code uses, from the strings in it. This finds programs and
 * pages of the manual as well as imports. A string that only looks like a path counts too.
 */
import { globSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from '../../test-support/system.ts'

/** What some files use, directly or through other files. */
export interface Used {
  /** The paths of the files, with those that were asked for. */
  readonly files: ReadonlySet<string>
  /** The names of the packages, without the packages that these import. */
  readonly packages: ReadonlySet<string>
}

/** A string, or its part before or after a substitution, that may be a path or a module. */
const IN_TYPESCRIPT = /(?<=['"`]|\}\/)[\w@./-]+(?=['"`]|\$\{)/g
/** A word that may be a path, without a variable that it begins with. */
const IN_SHELL = /(?<=^|[\s'"=(]|\}\/|\$\w+\/)[\w.][\w./-]*/gm
const COMMENTS = /^ *(?:\/[*/]|[*#] ).*/gm
/** The manifest and the files that start a build name much that a test does not run. */
const LISTS = /^(?:scripts\/subjects\/|scripts\/with-node[.]sh|test-support\/fresh-build[.]ts)/
/** These directories hold no sources that a test could use by naming them. */
const UNUSED_DIRECTORIES = /^[\w-]+$|^build\/|^e2e\/logs|(?:^|\/)node_modules\b/
const MODULE = /^@mycelium\/([\w-]+)(?:\/(.+))?/
/** A package's directory, or a path in it that is neither test code nor a page. */
const PRODUCT =
  /^(?:packages|components)\/([^/]+)(?!\/(?:test|sim|bench|examples)\b|\/[^/]+[.]md$)(?:\/|$)/

/** Returns the name of the package whose product a path belongs to. */
export function productOf(path: string): string | undefined {
  return PRODUCT.exec(path)?.[1]
}

/** It reads each file at most once, and so does not notice later changes. */
export class References {
  readonly #direct = new Map<string, readonly string[]>()

  usedBy(start: readonly string[]): Used {
    const paths = new Set(start)
    const [files, packages] = [new Set<string>(), new Set<string>()]
    for (const path of paths) {
      const name = MODULE.exec(path)?.[1] ?? productOf(path)
      if (name !== undefined) packages.add(name)
      else {
        files.add(path)
        for (const named of this.#direct.getOrInsertComputed(path, namedIn)) paths.add(named)
      }
    }
    return { files, packages }
  }
}

/** Returns the files, the modules of packages and the paths into packages that a file names. */
function namedIn(file: string): string[] {
  if (!/[.](?:ts|sh)$/.test(file) || LISTS.test(file)) return []
  const pattern = file.endsWith('.ts') ? IN_TYPESCRIPT : IN_SHELL
  const words = new Set(
    readFileSync(join(root, file), 'utf8').replaceAll(COMMENTS, '').match(pattern),
  )
  return [...words].flatMap((word) => {
    const [module, name, rest] = MODULE.exec(word) ?? []
    if (name === 'test-support') return filesAt(`test-support/${rest}.ts`)
    if (module !== undefined) return [module]
    // A bare name, such as README.md, mostly belongs to a file that a test makes.
    const paths = [join(dirname(file), word), ...(/\w\/\w/.test(word) ? [join(word)] : [])]
    // The kits run the programs beside a test by their bare names.
    if (/^[\w-]+$/.test(word)) paths.push(join(dirname(file), `programs/${word}.ts`))
    return paths
      .map((path) => path.replace(/\/$/, ''))
      .filter((path) => !path.startsWith('.') && !file.startsWith(`${path}/`))
      .flatMap((path) => (productOf(path) === undefined ? filesAt(path) : [path]))
  })
}

/** Returns the file at a path, or the files below a directory apart from its test files. */
function filesAt(path: string): string[] {
  if (UNUSED_DIRECTORIES.test(path)) return []
  let isDirectory: boolean
  try {
    isDirectory = statSync(join(root, path)).isDirectory()
  } catch {
    return [] // Most strings are no paths.
  }
  if (!isDirectory) return [path]
  const exclude = ['**/node_modules', '**/*.spec.ts']
  return globSync(`${path}/**`, { cwd: root, exclude }).filter((file) =>
    statSync(join(root, file)).isFile(),
  )
}
