import type { VNode } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

/** The lines of a program. With `follows`, it stays at the end unless the reader scrolls up. */
export function Output(props: {
  readonly label: string
  readonly lines: readonly string[]
  readonly follows?: boolean
}): VNode {
  const box = useRef<HTMLPreElement>(null)
  const { scrollHeight = 0, scrollTop = 0, clientHeight = 0 } = box.current ?? {}
  const wasAtEnd = scrollHeight - scrollTop - clientHeight < 24
  useLayoutEffect(() => {
    if (props.follows && wasAtEnd) box.current?.scrollTo(0, box.current.scrollHeight)
  })
  return (
    <pre class="output" ref={box} tabIndex={0} role="group" aria-label={props.label}>
      {props.lines.join('\n')}
    </pre>
  )
}
