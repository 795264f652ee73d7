import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { call } from '../../client/commands.ts'
import type { Service } from '../../client/services.ts'
import { Card, Loaded } from '../../parts/layout.tsx'
import { Output } from '../../parts/output.tsx'
import { useLines } from './use-lines.ts'

export function Logs({ name }: Service): VNode {
  const [wanted, setWanted] = useState('')
  const log = useLines(name, (add, signal) =>
    call(
      'project.logs',
      { name, follow: true, tail: 300 },
      {
        signal,
        onMessage: ({ type, service, line }) => type === 'log' && add(`${service} | ${line}`),
      },
    ),
  )
  const filter = (
    <input
      type="search"
      aria-label="Filter the lines"
      placeholder="Filter"
      onInput={({ currentTarget }) => setWanted(currentTarget.value.toLowerCase())}
    />
  )
  return (
    <Card title="Logs" actions={filter}>
      <Loaded query={log}>
        {(lines) => (
          <Output
            label="Log lines"
            lines={lines.filter((line) => line.toLowerCase().includes(wanted))}
            follows
          />
        )}
      </Loaded>
    </Card>
  )
}
