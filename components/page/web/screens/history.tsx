import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { Events } from '../parts/events.tsx'
import { Field, fieldsOf } from '../parts/form.tsx'
import { Card, Heading } from '../parts/layout.tsx'

const LIMIT = 500

export function HistoryScreen(): VNode {
  const [subject, setSubject] = useState('')
  return (
    <>
      <Heading title="History">This shows up to {LIMIT} events, the newest first.</Heading>
      <form
        class="inline"
        onSubmit={(event) => setSubject(fieldsOf(event)('subject').trim().toLowerCase())}
      >
        <Field label="Service or machine" name="subject" isOptional />
        <button>Filter</button>
      </form>
      <Card title="What happened">
        <Events subject={subject || undefined} limit={LIMIT} />
      </Card>
    </>
  )
}
