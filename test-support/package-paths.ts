/** Finds packages by name. Libraries are in `packages/`, and parts of the node in `components/`. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { root } from './system.ts'

/** The names of all packages, without the scope. */
export const PACKAGE_NAMES: readonly string[] = globSync('{packages,components}/*/package.json', {
  cwd: root,
})
  .map((file) => basename(dirname(file)))
  .sort()

/**
 * Completes a path that begins with a package's name: `vms/src` becomes `components/vms/src`.
 *
 * @param checkout - the checkout to which the result is relative. Releases have only `packages/`.
 */
export function packagePath(path: string, checkout: string = root): string {
  const [name = ''] = path.split('/')
  const isComponent = existsSync(join(checkout, 'components', name, 'package.json'))
  return `${isComponent ? 'components' : 'packages'}/${path}`
}

/** Returns the sources of all packages by their paths, such as `vms/src/index.ts`. */
export function readSources(): ReadonlyMap<string, string> {
  const files = globSync('{packages,components}/*/src/**/*.ts', { cwd: root })
  return new Map(
    files.map((file) => [file.replace(/^\w+\//, ''), readFileSync(join(root, file), 'utf8')]),
  )
}
