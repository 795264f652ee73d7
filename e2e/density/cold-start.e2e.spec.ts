/** Both machines lose their power. The long form of density.e2e.spec.ts does so with projects. */
import { dirname } from 'node:path'
import { findParentGroup } from '@mycelium/drills/testing'
import { test } from 'vitest'
import { createRowVm, importRowImage } from '../stalls/row-guests.ts'
import { cutPower, expectBootsInOrder, untilProtected } from './boot-order.ts'
import { CODE_MEBIBYTES, SmallMachines } from './small-machines.ts'

const ORDER = ['d', 'b', 'e', 'a', 'c']
const LIMIT_MEBIBYTES = 2_048 + ORDER.length * (464 + CODE_MEBIBYTES)
const PARENT = process.getuid?.() === 0 ? findParentGroup('memory') : undefined

test(
  "VMs boot in the owner's order after a power cut",
  { timeout: 1_800_000 },
  async ({ signal, skip }) => {
    if (PARENT === undefined) return skip('it needs root, and the memory controller of cgroups')
    await using machines = await SmallMachines.start(PARENT, LIMIT_MEBIBYTES, signal)
    const [at] = machines.lan.nodes
    await importRowImage(machines.folder, dirname(at.socket))
    for (const name of ORDER.toSorted())
      await createRowVm(at, { name, mode: name === 'e' ? 'disk' : 'memory', host: at })
    await untilProtected(at, ORDER)
    await cutPower(machines, ORDER)
    await expectBootsInOrder(machines, ORDER)
    await untilProtected(at, ORDER)
  },
)
