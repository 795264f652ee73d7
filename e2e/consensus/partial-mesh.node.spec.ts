import { createFileStore, sealKeyFile } from '@mycelium/identity'
import { expect, it } from 'vitest'
import { eventually, Garden } from '../support/decisions-kit.ts'

/** The founder stays the only voter, and so the only node that all others keep a link to. */
const SETTINGS = { meshNodes: 2, voters: 1, vms: false }
/** Each key repeats one byte. With these keys, `c` and `light` are neighbours on no ring. */
const KEY_BYTES = { a: 115, b: 116, c: 117, light: 118 }

it('a light node follows the BFT log, although it had no link to one member', async () => {
  await using garden = new Garden()
  for (const [name, byte] of Object.entries(KEY_BYTES)) {
    {
      await using store = await createFileStore({ folder: garden.path(`${name}/identity`) })
      const seed = new Uint8Array(32).fill(byte)
      await store.write('node-key', await sealKeyFile({}, { kind: 'node-key', seed }))
    }
    await garden.enter(name, name === 'a' ? undefined : 'a', name === 'light' ? 'light' : 'full')
    await garden.start(name, { ...SETTINGS, nodeName: name })
    await garden.do(name, 'status --wait --timeout 90')
  }
  await garden.shows(['light'], 'nodes', /^c .* alive/m)

  await garden.propose('abc', 'policy volumes.copies 2')
  await eventually(async () => {
    const { status, policies } = await garden.decisions('light')
    expect([status?.reached, policies['volumes.copies']]).toEqual([3, '2'])
  })
}, 240_000)
