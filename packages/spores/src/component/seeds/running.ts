import type { RunningComponent } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { NODES_PREFIX } from '../../constants.ts'
import type { KeyRotation } from './key-rotation.ts'
import type { SeedContext, SeedReconciler } from './reconciler.ts'
import type { SeedConfig } from './settings.ts'

/** Creates the seeds component. A node without witnesses never loads the code for seed files. */
export function createSeeds(context: SeedContext, config: SeedConfig): RunningComponent {
  const { keptPlaces, membership, logger } = context
  const serial = new Serial()
  const stopped = new AbortController()
  const { signal } = stopped
  let reconciler: SeedReconciler | undefined
  let rotation: KeyRotation | undefined
  let rotating: Promise<void> | undefined
  const reconcile = (): Promise<void> =>
    serial
      .run(async () => {
        if (signal.aborted || (reconciler === undefined && keptPlaces.all.length === 0)) return
        reconciler ??= new (await import('./reconciler.ts')).SeedReconciler(context)
        await reconciler.reconcile()
      })
      .catch((error: unknown) => logger.log('error', 'seed files are not used', { error }))
  return {
    handlers: {},
    start: async () => {
      keptPlaces.addEventListener('change', () => void reconcile(), { signal })
      membership.addEventListener(
        'member:revoked',
        ({ detail: { node, reason } }) => {
          if (node !== undefined && reason === 'left') void deleteRecord(context, node, signal)
        },
        { signal },
      )
      await reconcile()
      if (!config.rotateIsolationKey) return
      rotation = new (await import('./key-rotation.ts')).KeyRotation(context)
      rotating = rotation.run(signal)
    },
    status: () => reconciler?.status() ?? { fields: {} },
    findings: ({ isPoll }) => [
      ...(rotation?.findings ?? []),
      ...(isPoll ? [] : (reconciler?.findings ?? [])),
    ],
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new Error('the node stops'))
      await rotating
      await serial.run(async () => await reconciler?.[Symbol.asyncDispose]())
    },
  }
}

/**
 * Deletes the registry record of a node that has left. The record entitles it to rotated keys, and
 * the fact of its departure names only its certificate.
 */
async function deleteRecord(
  { membership, state, logger }: SeedContext,
  node: NodeId,
  signal: AbortSignal,
): Promise<void> {
  if (node === membership.node || membership.status().network?.isAuthority !== true) return
  const success = [{ type: 'delete', range: { key: NODES_PREFIX + node } } as const]
  await state.transact({ compare: [], success }, { signal }).catch((error: unknown) => {
    const fields = { node, error: String(error) }
    if (!signal.aborted) logger.log('warn', 'a node that left keeps its record: revoke it', fields)
  })
}
