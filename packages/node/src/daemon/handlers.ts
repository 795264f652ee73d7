/** The commands of the node itself: status, log, configuration, and those of membership. */
import {
  type CommandTracer,
  type Component,
  type InputOf,
  type NodeCommands,
  type NodeNames,
  type NodeStatus,
  NotReadyError,
  type ResultOf,
} from '@mycelium/component'
import type { EventFeed, NodeCommand } from '@mycelium/component/host'
import type { AbortOptions } from '@mycelium/interface'
import { MEMBERSHIP_HANDLERS, type MembershipExecutor } from '@mycelium/membership'
import type { Composition } from '../composition.ts'
import { type EffectiveConfig, valuesOf } from '../config/config.ts'
import type { LeveledLogger } from './logger.ts'

/**
 * The environment in which commands run: a daemon, or a process that opened the node for one
 * command.
 */
export interface Executor extends MembershipExecutor {
  readonly logger: LeveledLogger
  /** Returns the node's status. Only a daemon has this method. */
  status?(): NodeStatus
  /** Returns the configuration in use. */
  effective(): EffectiveConfig
  /** Returns the components, with those from the network in a daemon. */
  composition(): Composition
  /** Returns the names of the nodes. Only a daemon has this method. */
  names?(): NodeNames
  /** Only a daemon has a history. */
  readonly history?: EventFeed
  readonly tracer?: CommandTracer | undefined
  /** Lets components refresh their status. */
  refresh?(): Promise<void>
  /** Checks whether the connected members still answer. */
  checkMembers?(): Promise<void>
  /** Executes a component's command. */
  call(owner: Component, command: NodeCommand, options: AbortOptions): Promise<unknown>
}

type NodeHandlers = {
  readonly [Name in keyof NodeCommands]: (
    executor: Executor,
    input: InputOf<NodeCommands[Name]>,
  ) => Promise<ResultOf<NodeCommands[Name]>>
}

export const NODE_HANDLERS: NodeHandlers = {
  ...MEMBERSHIP_HANDLERS,
  status: async (executor) => {
    await Promise.all([executor.refresh?.(), executor.checkMembers?.()])
    return statusOf(executor)
  },
  nodes: async (executor) => {
    await executor.checkMembers?.()
    return { members: statusOf(executor).members }
  },
  'log.level': async ({ logger }, { level }) => {
    if (level !== undefined) logger.level = level
    return { level: logger.level }
  },
  'log.show': async ({ logger }, { last }) => ({ lines: logger.recent.slice(-last) }),
  'config.show': async (executor) => ({
    values: valuesOf(executor.effective()),
  }),
}

function statusOf(executor: Executor): NodeStatus {
  if (!executor.status) throw new NotReadyError('no daemon is running', { fix: 'mycelium up' })
  return executor.status()
}
