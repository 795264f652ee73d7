import type { VNode } from 'preact'

const PATHS = {
  logo:
    'M10.6 7.7 6.4 15.3M13.4 7.7l4.2 7.6M8 18h8' +
    'M12 2a3 3 0 1 0 .01 0M5 15a3 3 0 1 0 .01 0M19 15a3 3 0 1 0 .01 0',
  good: 'm5 12.5 4.5 4.5 9.5-10',
  warn: 'M12 5v9M12 19v.01',
  bad: 'm6 6 12 12M18 6 6 18',
  idle: 'M5 12h.01M12 12h.01M19 12h.01',
  open: 'M8 16 17 7M9 7h8v8',
}

/** A decoration. The text beside it always says the same. */
export function Icon({ name }: { readonly name: keyof typeof PATHS }): VNode {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  )
}
