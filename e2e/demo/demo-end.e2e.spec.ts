/** Checks that the demo leaves nothing behind when it is interrupted. */
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { endCommand, NOTHING_LEFT, type Seen, waysOf } from '../support/ended-command.ts'

/** Matches the status line once it has been redrawn on a terminal. */
const REDRAWN = /\x1b\[2K[^\n]*keys acknowledged/

/** Returns whether the guest is protected and, on a terminal, its figures have been shown. */
function isProtected({ family, output }: Seen, isInTerminal: boolean): boolean {
  const guests = family.filter(({ name }) => name.startsWith('qemu')).length
  return (
    guests >= 2 &&
    /^(?:\x1b\[2K)?protected after/m.test(output) &&
    REDRAWN.test(output) === isInTerminal
  )
}

/** The timeout allows for forming a network and booting a guest on a busy machine. */
const TIMEOUT_MS = 300_000

describe('npm run demo leaves nothing behind after', { timeout: TIMEOUT_MS }, () => {
  it.skipIf(ONLY_LONG).each(waysOf('demo'))(`%s${ONLY_LONG}`, async (_, way) => {
    const args = ['run', '--silent', 'demo', '--', '--seconds', '600']
    const isUnderWay = (seen: Seen): boolean => isProtected(seen, way.isInTerminal)
    expect(await endCommand(way, args, isUnderWay)).toEqual(NOTHING_LEFT)
  })
})
