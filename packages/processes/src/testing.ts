/**
 * A process table for hosts that share one JavaScript process.
 *
 * @packageDocumentation
 */
import type { ProcessDefinition } from './core/definition.ts'
import type { ProcessTable } from './host-deps.ts'

/** Creates an empty table in memory. */
export function createMemoryProcessTable(): ProcessTable {
  const rows = new Map<string, ProcessDefinition>()
  const watchers = new Set<() => void>()
  return {
    list: () => [...rows.values()],
    isComplete: () => true,
    watch: (changed, signal) => {
      watchers.add(changed)
      signal.addEventListener('abort', () => watchers.delete(changed))
    },
    update: async (name, decide) => {
      const after = decide(rows.get(name))
      if (after) rows.set(name, after)
      else rows.delete(name)
      for (const changed of watchers) changed()
      return after
    },
  }
}
