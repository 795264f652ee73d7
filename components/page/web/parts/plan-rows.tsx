import type { VNode } from 'preact'

const LABEL_CHARS = 12

type PlanRow = readonly [label: string, texts: string[]]

/** Lays out the plan of `mycelium deploy`, whose lines have a label or continue the one before. */
export function PlanRows({ lines }: { readonly lines: readonly string[] }): VNode {
  const rows: PlanRow[] = []
  for (const line of lines) {
    const [label, text] = [line.slice(0, LABEL_CHARS).trim(), line.slice(LABEL_CHARS).trim()]
    if (label !== '' || rows.length === 0) rows.push([label, []])
    rows.at(-1)?.[1].push(text)
  }
  const alternatives = rows.filter(([label]) => label === 'or')
  return (
    <>
      <List rows={rows.filter((row) => !alternatives.includes(row))} />
      {alternatives.length > 0 && (
        <details>
          <summary>Other ways to survive a failure</summary>
          <List rows={alternatives} />
        </details>
      )}
    </>
  )
}

function List({ rows }: { readonly rows: readonly PlanRow[] }): VNode {
  return (
    <dl class="plan">
      {rows.map(([label, texts]) => (
        <div>
          <dt>{label}</dt>
          <dd>{texts.join('\n')}</dd>
        </div>
      ))}
    </dl>
  )
}
