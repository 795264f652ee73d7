/** Packs the published packages into tarballs that `npm install` accepts. */
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root, runTool } from '../../test-support/system.ts'

/** The fields of a `package.json` that the release scripts read. */
export interface Manifest {
  readonly name: string
  readonly version: string
  readonly engines: { readonly node: string }
  readonly exports: Readonly<Record<string, unknown>>
  readonly files: readonly string[]
  readonly scripts?: Readonly<Record<string, string>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly private?: boolean
  readonly publishConfig?: Readonly<Record<string, unknown>>
}

/** The prefix of the names of all published packages. */
export const SCOPE = '@mycelium/'

/** The manifests of all published packages, sorted by name. */
export const published: readonly Manifest[] = globSync('{packages,components}/*/package.json', {
  cwd: root,
})
  .map((file) => JSON.parse(readFileSync(join(root, file), 'utf8')) as Manifest)
  .filter((manifest) => manifest.private !== true)
  .sort((a, b) => a.name.localeCompare(b.name))

/** Returns the name of a package without its scope, which is also the name of its directory. */
export function shortName({ name }: Manifest): string {
  return name.slice(SCOPE.length)
}

/**
 * Returns the packages with these names, and all workspace packages that they depend on, directly
 * or not. Optional peers are left out, as npm leaves them out. A name may have the scope or not.
 *
 * @throws {RangeError} if a name is not that of a published package
 */
export function withDependencies(names: readonly string[]): readonly Manifest[] {
  const needed = new Set(names.map(manifestOf))
  // The loop also visits the packages that it adds.
  for (const { dependencies = {} } of needed) {
    for (const name of Object.keys(dependencies)) {
      if (name.startsWith(SCOPE)) needed.add(manifestOf(name))
    }
  }
  return published.filter((manifest) => needed.has(manifest))
}

function manifestOf(name: string): Manifest {
  const found = published.find((one) => name === one.name || name === shortName(one))
  if (found !== undefined) return found
  const choices = published.map(shortName).join(', ')
  throw new RangeError(`there is no package named "${name}"; choose from: ${choices}`)
}

/**
 * Packs the packages into `directory`, an absolute path, and returns the paths of their tarballs.
 * It uses pnpm, because npm would leave `workspace:` ranges in the manifests.
 */
export function pack(packages: readonly Manifest[], directory: string): readonly string[] {
  mkdirSync(directory, { recursive: true })
  const filters = packages.flatMap(({ name }) => ['--filter', name])
  runTool('pnpm', [...filters, 'pack', '--pack-destination', directory])
  return packages.map((one) => join(directory, `mycelium-${shortName(one)}-${one.version}.tgz`))
}
