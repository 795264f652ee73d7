/** Checks programs as TypeScript does for somebody who begins with `tsc --init`. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Errors in the programs below `folder`, and in our declarations that they use. Those of others may
 * have some.
 */
export function typeErrorsBelow(folder: string): readonly string[] {
  execFileSync('tsc', ['--init'], { cwd: folder, stdio: 'ignore' })
  const file = join(folder, 'tsconfig.json')
  const config = readFileSync(file, 'utf8')
  const forNode = config
    .replace('"types": [],', '')
    .replaceAll(/^ *[/][/] *("(?:lib|types)": )/gm, '$1') // "For nodejs:", it says there
    .replace('"skipLibCheck": true', '"skipLibCheck": false')
  if (!/^ *"types": \["node"\]/m.test(forNode)) throw new Error(`tsc --init is new:\n${config}`)
  writeFileSync(file, forNode)
  const args = ['--noEmit', '--pretty', 'false']
  const { stdout } = spawnSync('tsc', args, { cwd: folder, encoding: 'utf8' })
  // What is said of an error in further lines belongs to it.
  const errors = stdout.split(/\n(?! )/).filter((line) => line !== '')
  return errors.filter((error) => !/^[^(]*node_modules[/](?!@mycelium[/])/.test(error))
}
