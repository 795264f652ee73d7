import type { EventSource } from '@mycelium/interface'

/** Calls each listener with the details of the events of its name, until `signal` aborts. */
export function listen<Events extends object>(
  source: EventSource<Events>,
  signal: AbortSignal | undefined,
  listeners: { readonly [Name in keyof Events]?: (detail: Events[Name]) => void },
): void {
  for (const name of Object.keys(listeners) as (keyof Events & string)[]) {
    source.addEventListener(name, ({ detail }) => listeners[name]?.(detail), signal && { signal })
  }
}
