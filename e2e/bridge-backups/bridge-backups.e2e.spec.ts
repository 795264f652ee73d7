/** Tests backups across a bridge on real daemons. The bridge's package tests the store itself. */
import { existsSync } from 'node:fs'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { it } from 'vitest'
import { NOT_CONTAINED, runContained } from '../support/contained-kit.ts'

/** Only the long form prunes. */
const NO_RESTIC = IS_LONG_FORM && !existsSync('/usr/bin/restic') ? ' (not tried: no restic)' : ''
const NOT_TRIED = NOT_CONTAINED || NO_RESTIC

// The recovery mostly waits for the leases of the restored state.
it.skipIf(NOT_TRIED)(
  `a deleted network is recovered from its backups at another${NOT_TRIED}`,
  { timeout: 1_800_000 },
  async ({ signal }) =>
    console.log(await runContained('bridge-backups', signal, shortOrLong('short', 'long'))),
)
