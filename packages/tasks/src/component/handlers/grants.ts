import { type Handlers, requireFullNode, UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import * as z from 'zod'
import type { TASKS_COMMANDS } from '../commands.ts'
import { GrantStore, keyOf, PODS } from '../store.ts'
import type { TaskManagerDeps } from '../task-manager.ts'

/** What is read of the result of `vm.show`, whose package lies in a higher layer. */
const shownVm = z.object({ vm: z.object({ belongsTo: z.string().optional() }) })

type GrantCommands = Pick<typeof TASKS_COMMANDS, `task.${'grant' | 'grants' | 'revoke'}`>

/** Returns the handlers of the commands for grants. */
export function grantHandlers(context: TaskManagerDeps): Handlers<GrantCommands> {
  const store = new GrantStore(context)
  return {
    'task.grant': async ({ name, namespace }, options) => {
      requireFullNode(context, 'grant tasks')
      const isOfPods = name.startsWith(PODS)
      if (namespace !== undefined && !isOfPods)
        throw new UsageError('--namespace is for pods: a guest counts against its own')
      const scope = isOfPods
        ? { namespace: namespace === DEFAULT_NAMESPACE ? undefined : namespace }
        : shownVm.parse(await context.call('vm.show', { name }, options)).vm
      const grant = { version: 1 as const, name, ...scope }
      await context.askState(() => store.replace(keyOf(name), () => grant, options))
      return {}
    },
    'task.revoke': async ({ name }, options) => {
      requireFullNode(context, 'revoke grants')
      const remove = (now: unknown): undefined => {
        if (now === undefined)
          throw new UsageError(`${name} has no grant: see mycelium task grants`)
      }
      await context.askState(() => store.replace(keyOf(name), remove, options))
      return {}
    },
    'task.grants': async (_, options) => {
      const all = await context.askState(() => store.list(options))
      return { grants: all.map(({ name, namespace }) => ({ name, namespace })) }
    },
  }
}
