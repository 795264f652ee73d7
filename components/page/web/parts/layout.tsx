/** The containers that screens are made of. */
import type { ComponentChildren, VNode } from 'preact'
import { useId } from 'preact/hooks'
import type { Query } from '../client/use-command.ts'
import { sentence } from '../core/text.ts'

interface Titled {
  readonly title: ComponentChildren
  /** Buttons or links beside the title. */
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}

/** The heading of a screen. Its children stand below the title. */
export function Heading({ title, actions, children }: Titled): VNode {
  return (
    <div class="heading">
      <div>
        <h1>{title}</h1>
        {children && <p class="muted">{children}</p>}
      </div>
      <div class="buttons">{actions}</div>
    </div>
  )
}

export function Card({ title, actions, children }: Titled): VNode {
  const id = useId()
  return (
    <section class="card" aria-labelledby={id}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        <div class="buttons">{actions}</div>
      </div>
      {children}
    </section>
  )
}

export type Row = readonly [key: string, ...cells: ComponentChildren[]]

/** A table whose rows become blocks on a narrow screen. The first cell names its row. */
export function Table(props: {
  readonly head: readonly string[]
  readonly rows: readonly Row[]
  readonly empty?: ComponentChildren
}): VNode {
  const { head, rows, empty } = props
  if (rows.length === 0) return <p class="muted">{empty}</p>
  return (
    <table>
      <thead>
        <tr>
          {head.map((label) => (
            <th scope="col">{label}</th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(([key, first, ...cells]) => (
          <tr key={key}>
            <th scope="row">{first}</th>
            {cells.map((cell, index) => (
              <td data-label={head[index + 1]}>{cell}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Labelled values. An empty one is left out. */
export function Facts({ of }: { readonly of: Readonly<Record<string, ComponentChildren>> }): VNode {
  const known = Object.entries(of).filter(([, value]) => value)
  return (
    <dl>
      {known.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

export function Failure({ error }: { readonly error: Error | undefined }): VNode | null {
  return error ? (
    <p class="note bad" role="alert">
      {sentence(error.message)}
    </p>
  ) : null
}

export function Loading(): VNode {
  return <p class="busy muted">Loading…</p>
}

/** Shows the data of a query, and says so if it could not be read again. */
export function Loaded<Value>(props: {
  readonly query: Query<Value>
  readonly children: (data: Value) => ComponentChildren
}): VNode {
  const { data, error } = props.query
  return (
    <>
      {error && (
        <p class="note warn">
          {data !== undefined && 'This may be out of date. '}
          {sentence(error.message)}
        </p>
      )}
      {data === undefined ? !error && <Loading /> : props.children(data)}
    </>
  )
}

/** Links of which one leads to the current screen. */
export function Tabs(props: {
  readonly label: string
  readonly links: readonly (readonly [href: string, text: string] | false)[]
}): VNode {
  const here = location.hash || '#/'
  return (
    <nav class="tabs" aria-label={props.label}>
      {props.links
        .filter((link) => link !== false)
        .map(([href, text]) => (
          <a key={href} href={href} aria-current={href === here ? 'page' : undefined}>
            {text}
          </a>
        ))}
    </nav>
  )
}
