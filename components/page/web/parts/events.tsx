import { describeEvent } from '@mycelium/events'
import type { VNode } from 'preact'
import type { Input } from '../client/commands.ts'
import { nameOf } from '../client/http.ts'
import { useCommand } from '../client/use-command.ts'
import { Loaded } from './layout.tsx'
import { Time } from './values.tsx'

/** The events that match a query, the newest first. */
export function Events(query: Input<'events.list'>): VNode {
  return (
    <Loaded query={useCommand('events.list', query, 10_000)}>
      {({ events, unread }) => (
        <>
          {events.length === 0 && <p class="muted">No event is recorded.</p>}
          <ol class="events">
            {events.toReversed().map((event) => (
              <li key={event.id} class={event.isTrouble ? 'warn' : 'idle'}>
                <Time at={event.at} />
                <span>{describeEvent(event)}</span>
              </li>
            ))}
          </ol>
          {unread.length > 0 && (
            <p class="muted">The history of {unread.map(nameOf).join(', ')} cannot be read now.</p>
          )}
        </>
      )}
    </Loaded>
  )
}
