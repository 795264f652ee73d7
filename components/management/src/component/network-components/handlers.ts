/** The commands that change and list the network's components, and the supplier of the node. */
import {
  codeOf,
  ConflictError,
  type Handlers,
  isFullNode,
  NEEDS_FULL_NODE,
  NotReadyError,
  type Supplier,
  UsageError,
  withRemedy,
} from '@mycelium/component'
import { unlessAborted } from '@mycelium/interface/system'
import type { Commands } from './commands.ts'
import type { Context } from './context.ts'
import type { Reconciler } from './reconciler.ts'
import { additionsIn, type ComponentRecord } from './store.ts'

export function handlersOf(context: Context, reconciler: Reconciler): Handlers<Commands> {
  const { store, askState, primary } = context
  const checkFull = (): void => {
    if (isFullNode(context)) return
    throw new ConflictError('only full nodes change the components', { remedy: NEEDS_FULL_NODE })
  }
  return {
    'component.add': async ({ holdSeconds }, { conversation, signal }) => {
      checkFull()
      const { addComponent } = await import('./add.ts')
      const ended = AbortSignal.any([signal, context.stopped])
      const run = { conversation, signal: ended, holdMs: holdSeconds * 1_000 }
      return await addComponent(context, reconciler, run)
    },
    'component.remove': async ({ name }, options) => {
      checkFull()
      const without = (now: ComponentRecord): ComponentRecord => {
        if (additionsIn(now).length > 0) return {}
        throw new UsageError(`there is no component ${name}: see mycelium component list`)
      }
      await askState(() => store.change(name, without, options))
      return { name }
    },
    'component.list': async (_input, options) => {
      // The cache may lag behind the caller's own change, so it serves only without a majority.
      const isCut = primary.status().leader === undefined && store.records.length > 0
      const records = isCut ? store.records : await askState(() => store.list(options))
      const components = records.flatMap((record) =>
        additionsIn(record).map((addition) => {
          const { name, version, id } = addition
          const here = reconciler.componentOf(name).describe(addition)
          return { name, version, id, isCandidate: addition === record.candidate, ...here }
        }),
      )
      return { components }
    },
  }
}

export function supplierOf({ store }: Context, reconciler: Reconciler): Supplier {
  return {
    outlineOf: async (name, options) => {
      const cached = () => store.cached(name).current?.outline
      // The cache lags behind an addition, and is empty at the start.
      if (!cached() && (await store.read(name, options)).current)
        await reconciler.loop.until(() => cached() !== undefined, options)
      return cached()
    },
    supply: async (name, { signal }) => {
      await unlessAborted(reconciler.componentOf(name).supply(), signal).catch((cause: unknown) => {
        const Refusal = codeOf(cause) === ConflictError.kind.code ? ConflictError : NotReadyError
        throw new Refusal(`the component ${name} is not loaded: ${withRemedy(cause)}`, { cause })
      })
    },
  }
}
