/** Collects the texts from which a project was read, in a form that can be deployed again. */
import { join, relative } from 'node:path'
import { quoted } from '../core/apply/guest-scripts.ts'
import type { OriginalFile } from '../core/model/project-source.ts'
import { envLine } from '../core/model/variables.ts'
import type { ReadProjectInit } from './read-init.ts'
import type { Stage } from './stage.ts'

const USUAL_NAME = /^(?:docker-)?compose\.ya?ml$/
const SHELL_FILE = 'from-shell.env'

interface Reading extends Pick<ReadProjectInit, 'inline' | 'profiles'> {
  readonly name: string
  /** The Compose files that were merged, and the text of the first. */
  readonly files: readonly string[]
  readonly text: string
}

/** If a plain `deploy` would read the texts in another way, a README has the command. */
export function originalsOf(stage: Stage, reading: Reading): OriginalFile[] {
  const { name, files, text, inline, profiles = [] } = reading
  const pathOf = (path: string): string => {
    if (inline && path === files[0]) return 'compose.yaml'
    const inside = relative(stage.folder, path)
    return inside.startsWith('../') ? join('outside', path) : inside
  }
  const [first = '', ...overrides] = files.map(pathOf)
  const texts = new Map([[first, text]])
  for (const [path, one] of stage.texts) if (!texts.has(pathOf(path))) texts.set(pathOf(path), one)
  const envFiles = stage.envFiles.map(pathOf)
  const { HOME: _, PWD: __, ...ofShell } = stage.environment
  if (Object.keys(ofShell).length > 0) {
    texts.set(SHELL_FILE, `${Object.entries(ofShell).map(envLine).join('\n')}\n`)
    envFiles.push(SHELL_FILE)
  }
  const options = [
    ...(USUAL_NAME.test(first) && overrides.length === 0 ? [] : [first, ...overrides]).map(
      (path) => `-f ${quoted(path)}`,
    ),
    ...(envFiles.join() === '.env' ? [] : envFiles).map((path) => `--env-file ${quoted(path)}`),
    ...profiles.map((profile) => `--profile ${quoted(profile)}`),
  ]
  if (options.length > 0) {
    const command = `mycelium deploy --name ${name} ${options.join(' ')}`
    texts.set('README.txt', `To deploy these files again, run in their directory:\n${command}\n`)
  }
  return [...texts].map(([path, text]) => ({ path, text }))
}
