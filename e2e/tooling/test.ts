/**
 * Interrupts `npm test` in several ways while a guest runs, and checks that nothing is left behind.
 * Prints TAP.
 */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { commandLineOf } from '../../packages/node/test/process-family.ts'
import { endCommand, NOTHING_LEFT, type Seen, ways } from '../../e2e/support/ended-command.ts'

const GUESTS = 'packages/endophyte/test/qemu/qemu.node'

/** True if a QEMU runs a guest, rather than only printing its version. */
const hasGuest = ({ family }: Seen): boolean =>
  family.some(
    (member) => member.name.startsWith('qemu') && commandLineOf(member).includes('-kernel'),
  )

describe('npm test leaves nothing behind after', () => {
  for (const [name, way] of Object.entries(ways)) {
    test(name, async () => {
      // The verbose reporter prints after each test, so it soon notices that its output is closed.
      const args = ['test', '--silent', '--', '--reporter=verbose', GUESTS]
      const { processes, sharedMemory, namespaces } = await endCommand(way, args, hasGuest)
      // Files are not checked: tests give temporary directories any name, and these are removed
      // with the enclosing directory.
      assert.deepEqual({ processes, sharedMemory, namespaces, files: [] }, NOTHING_LEFT)
    })
  }
})
