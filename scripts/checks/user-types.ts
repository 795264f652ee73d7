/** Type-checks programs with the configuration that a user gets from `tsc --init`. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Returns the type errors in the programs below `folder`, and in our declarations that they use.
 * Errors in third-party declarations are ignored.
 */
export function typeErrorsBelow(folder: string): readonly string[] {
  execFileSync('tsc', ['--init'], { cwd: folder, stdio: 'ignore' })
  const file = join(folder, 'tsconfig.json')
  const config = readFileSync(file, 'utf8')
  const forNode = config
    .replace('"types": [],', '')
    .replaceAll(/^ *[/][/] *("(?:lib|types)": )/gm, '$1') // These follow "For nodejs:".
    .replace('"skipLibCheck": true', '"skipLibCheck": false')
  if (!/^ *"types": \["node"\]/m.test(forNode)) throw new Error(`tsc --init is new:\n${config}`)
  writeFileSync(file, forNode)
  const args = ['--noEmit', '--pretty', 'false']
  const { stdout } = spawnSync('tsc', args, { cwd: folder, encoding: 'utf8' })
  // Indented lines continue the preceding error.
  const errors = stdout.split(/\n(?! )/).filter((line) => line !== '')
  return errors.filter((error) => !/^[^(]*node_modules[/](?!@mycelium[/])/.test(error))
}
