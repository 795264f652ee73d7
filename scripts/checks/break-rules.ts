/**
 * Breaks each structural rule on purpose in a scratch copy, and expects its tool to report it.
 * Prints TAP. All violations for one tool are applied together, and the tool runs once. Most are in
 * files of their own, so that they do not depend on the current sources.
 *
 * The long form has the tools that read the whole repository, and the short form the others.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, dirname, join } from 'node:path'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { root } from '../../test-support/system.ts'
import { breakages } from './breakages.ts'

const scratch = mkdtempSync(join(tmpdir(), 'break-rules-'))
process.once('exit', () => {
  rmSync(scratch, { recursive: true })
})
// The names that are not copied. They include all that other checks write meanwhile, which could
// vanish during the copy.
const left = new Set(['.git', 'node_modules', 'coverage', 'docs', 'build', 'linux-arm64'])
const isCopied = (path: string): boolean =>
  path === join(root, 'scripts/build') || (!left.has(basename(path)) && !path.endsWith('.tgz'))
cpSync(root, scratch, { recursive: true, filter: isCopied })
// The copy gets its own node_modules, because pnpm would write through links into ours.
execFileSync('pnpm', ['install', '--frozen-lockfile', '--prefer-offline', '--silent'], {
  cwd: scratch,
  stdio: ['ignore', 2, 2],
})

const PATH = [join(scratch, 'node_modules/.bin'), process.env['PATH'] ?? ''].join(delimiter)
const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly scripts: Readonly<Record<string, string>>
}

/**
 * Returns the shell command of a tool. A tool that checks files one by one gets only the broken
 * ones.
 */
function commandOf(tool: string, broken: readonly string[]): string {
  if (tool === 'test') return 'vitest run packages/ram/test/broken.spec.ts'
  // Its script would first build the whole copy, which these tests do not need.
  if (tool === 'check:native') return 'node scripts/checks/native-test.ts'
  const script = scripts[tool] ?? `no script is called ${tool}`
  const files = broken.join(' ')
  if (tool === 'check:layers') return script.replace(/ packages .*$/, ` --max-depth 1 ${files}`)
  if (tool === 'check:lint') return script.replace(/ [.]$/, ` --format unix ${files}`)
  return tool === 'check:format' ? script.replace(/ [.]$/, ` ${files}`) : script
}

const SLOW_TOOLS = ['check:types', 'check:unused', 'check:publint', 'check:native']

let number = 0
for (const [tool, list] of Object.entries(breakages)) {
  if (IS_LONG_FORM !== SLOW_TOOLS.includes(tool)) continue
  const originals = new Map<string, string | undefined>()
  for (const [, file, edit] of list) {
    const path = join(scratch, file)
    const text = existsSync(path) ? readFileSync(path, 'utf8') : undefined
    if (!originals.has(path)) originals.set(path, text)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, edit(text ?? ''))
  }
  const command = commandOf(
    tool,
    list.map(([, file]) => file),
  )
  const { status, stdout, stderr } = spawnSync('sh', ['-c', command], {
    cwd: scratch,
    encoding: 'utf8',
    env: { ...process.env, PATH, NO_COLOR: '1' },
  })
  const output = `${stdout}\n${stderr}`
  for (const [rule, , , says] of list) {
    const isSaid = typeof says === 'string' ? output.includes(says) : says.test(output)
    const isFound = status !== 0 && isSaid
    console.log(`${isFound ? 'ok' : 'not ok'} ${++number} - ${tool}: ${rule}`)
    if (!isFound) {
      console.error(`${rule}: expected ${String(says)} in\n${output}`)
      process.exitCode = 1
    }
  }
  for (const [path, text] of originals) {
    if (text === undefined) rmSync(path)
    else writeFileSync(path, text)
  }
}
console.log(`1..${number}`)
