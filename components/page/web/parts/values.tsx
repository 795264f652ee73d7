/** The small pieces that show one value. */
import type { VNode } from 'preact'
import { nameOf } from '../client/http.ts'
import { useNetwork } from '../client/network.ts'
import { bytesText, timeText } from '../core/text.ts'
import { Icon } from './icon.tsx'

export type Tone = 'good' | 'warn' | 'bad' | 'idle'

const STATES: Readonly<Record<string, readonly string[]>> = {
  good: ['well', 'running', 'up', 'healthy', 'in-sync'],
  bad: ['critical', 'down', 'degraded', 'lost', 'unreachable', 'failed', 'unhealthy'],
  idle: ['advice', 'stopped', 'done', 'unknown'],
}

/** Returns the colour of a state. One that this page does not know is never green. */
export const toneOf = (state: string): Tone =>
  (Object.keys(STATES) as Tone[]).find((tone) => STATES[tone]?.includes(state)) ?? 'warn'

export function Badge({ state }: { readonly state: string }): VNode {
  return <span class={`badge ${toneOf(state)}`}>{state}</span>
}

/** A share of a whole. With `total`, both are bytes, and otherwise `used` is a percentage. */
export function Meter({ used, total }: { readonly used: number; readonly total?: number }): VNode {
  const percent = Math.round(total === undefined ? used : (100 * used) / Math.max(1, total))
  return (
    <span class={`meter ${percent >= 80 ? 'warn' : 'good'}`}>
      <span>
        {percent}%{total !== undefined && <small> of {bytesText(total)}</small>}
      </span>
      <span class="track">
        <span style={{ width: `${percent}%` }} />
      </span>
    </span>
  )
}

export function Time({ at }: { readonly at: number }): VNode {
  return <time dateTime={new Date(at).toISOString()}>{timeText(at)}</time>
}

export function MachineLink({ node }: { readonly node: string }): VNode {
  const name = nameOf(node)
  return useNetwork().may('read') ? <a href={`#/machine/${node}`}>{name}</a> : <span>{name}</span>
}

/** Addresses, one below the other. Only those of the web become links. */
export function Urls({ urls }: { readonly urls: readonly string[] }): VNode {
  return (
    <span class="urls">
      {urls.map((url) =>
        /^https?:\/\//.test(url) ? (
          <a href={url} target="_blank" rel="noreferrer">
            {url.replace(/^http:\/\//, '')}
            <Icon name="open" />
          </a>
        ) : (
          <code>{url}</code>
        ),
      )}
    </span>
  )
}
