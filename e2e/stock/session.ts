/**
 * usage: session.ts LAYER...
 *
 * Boots one stock machine whose layers have the unit of a session of e2e/systemd, and forwards
 * the session's TAP output. It boots the machine again after each reboot, until the session ends.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createLan } from './lan.ts'
import { Machine } from './machine.ts'

/** No session has more boots. */
const BOOTS_MAX = 3
/** The time limit of the session. It only serves to end a hang. */
const SESSION_MS_MAX = 30 * 60_000

const machine = new Machine({ lan: await createLan(), number: 1, layers: process.argv.slice(2) })
const outputPath = join(machine.files, 'opt/session/output')
setTimeout(() => void machine.pullPlug().then(finish), SESSION_MS_MAX)

for (let boots = 0; boots < BOOTS_MAX && !/^(?:1\.\.|not ok)/m.test(output()); boots++) {
  await machine.switchOn()
  await machine.untilOff()
}
finish()

function output(): string {
  return existsSync(outputPath) ? readFileSync(outputPath, 'utf8') : ''
}

function finish(): never {
  console.log(output().trimEnd().replaceAll(/^/gm, '    '))
  process.exit(/^1\.\.\d+$/m.test(output()) ? 0 : 1)
}
