/** Checks the product's shell scripts with ShellCheck, and its Perl with Perl. Prints TAP. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { bootScript, composeScript } from '../../packages/compose/src/core/apply/guest-scripts.ts'
import { sharesScript } from '../../packages/compose/src/core/shares/mount-script.ts'
import { SHARES_PROBE } from '../../packages/compose/src/core/shares/silent-shares.ts'
import { renderCompletion } from '../../packages/node/src/core/completion.ts'
import { missingTools, root } from '../../test-support/system.ts'

const skip = missingTools(['shellcheck'], 'shellcheck') ?? false

/** The files, each with the options of ShellCheck. */
const FILES: Readonly<Record<string, readonly string[]>> = {
  '{packages,components}/*/src/**/*.sh': [],
  'scripts/{,package/}*.sh': ['--severity=warning'],
  // They can have no directives, because their bytes are part of the name of the guest's image.
  'packages/images/guest/**/*.sh': ['--severity=error', '--exclude=SC2045', '--shell=dash'],
}

const roster = { services: { db: [], web: ['db'] }, stopped: [] }
const mount = { key: 'key', address: '192.0.2.1', port: 445, entry: 'entry', paths: [] }
const option = { name: '--output', short: '-o', hasValue: true }
const status = { name: 'status', summary: '', options: [option], commands: [] }

/** Samples of the scripts that are generated from data, each with its shell. */
const GENERATED: Readonly<Record<string, readonly [shell: string, text: string]>> = {
  'Compose with a model': ['dash', composeScript('shop', { services: {} }, { NAME: 'value' })],
  'boot with a stopped service': ['dash', bootScript({ ...roster, stopped: ['web'] })],
  'boot in waves': ['dash', bootScript({ ...roster, hasVlans: true, waves: [['db'], ['web']] })],
  'boot with shares': ['dash', bootScript({ ...roster, shares: { web: ['key'] } })],
  'mounts of shares': ['dash', sharesScript([mount])],
  'probe of shares': ['dash', SHARES_PROBE],
  completion: ['bash', renderCompletion('bash', { ...status, commands: [status] }, ['mycelium'])],
}

function check(program: string, args: readonly string[], input = ''): void {
  const result = spawnSync(program, args, { cwd: root, input, encoding: 'utf8' })
  assert.equal(result.status, 0, result.stdout + result.stderr)
}

for (const [pattern, options] of Object.entries(FILES))
  test(pattern, { skip }, () =>
    check('shellcheck', [...options, ...globSync(pattern, { cwd: root })]),
  )

// Guests store these scripts, so an empty assignment (SC1007) stays as it is.
for (const [name, [shell, text]] of Object.entries(GENERATED)) {
  const options = ['--severity=warning', '--exclude=SC1007', `--shell=${shell}`]
  test(name, { skip }, () => check('shellcheck', [...options, '-'], text))
}

for (const file of globSync('{packages,components}/*/src/**/*.pl', { cwd: root }))
  test(file, () => check('perl', ['-wc', file]))
