/** The CSI driver takes snapshots without a command, so it must audit them itself. */
import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { snapshotsOf } from '../../packages/csi/src/component/snapshots-of-node.ts'
import { NAME, startPair } from '../../packages/storage/test/component/nodes-kit.ts'

it('audits each snapshot, copy and removal once, however often Kubernetes asks', async () => {
  await using pair = await startPair(randomBytes(4_096))
  const entries: object[] = []
  const audit = { append: (entry: object) => void entries.push(entry) }
  const snapshots = snapshotsOf({ ...pair.ann.provides, audit })
  const wish = { sizeBytes: 2 ** 23, copies: 1 }
  for (const ask of [
    () => snapshots.take(NAME, 'monday', {}),
    () => snapshots.copy('restored', wish, { volume: NAME, snapshot: 'monday' }, {}),
    () => snapshots.remove(NAME, 'monday', {}),
    () => snapshots.copy('twin', wish, { volume: NAME }, {}),
  ]) {
    await ask()
    await ask()
  }
  await expect(snapshots.take('missing', 'monday', {})).rejects.toThrow('missing')
  const [monday, twin] = ['monday', 'twin'].map((snapshot) => ({ volume: NAME, snapshot }))
  expect(entries).toEqual([
    { event: 'csi:snapshot-taken', detail: monday },
    { event: 'csi:snapshot-copied', detail: { ...monday, to: 'restored' } },
    { event: 'csi:snapshot-removed', detail: monday },
    { event: 'csi:snapshot-taken', detail: twin },
    { event: 'csi:snapshot-copied', detail: { ...twin, to: 'twin' } },
    { event: 'csi:snapshot-removed', detail: twin },
  ])
})
