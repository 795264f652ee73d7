import type { VNode } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { askLogin, logIn } from '../client/http.ts'
import { canUsePasskeys, logInByPasskey } from '../client/passkeys.ts'
import { Field, fieldsOf, NewPassword, useTask } from '../parts/form.tsx'
import { Icon } from '../parts/icon.tsx'
import { Failure, Loading } from '../parts/layout.tsx'

const WAYS = {
  first: [
    'Welcome',
    'Enter the code that "mycelium up" or "mycelium page on" has printed, ' +
      'and choose a name and a password.',
  ],
  code: [
    'Choose a password',
    'An administrator gets your code with "mycelium page invite NAME". ' +
      'That also replaces a forgotten password.',
  ],
  password: ['Log in', ''],
} as const

export function Login(): VNode {
  const [way, setWay] = useState<keyof typeof WAYS>()
  const { isBusy, error, start } = useTask()
  useEffect(() => {
    askLogin<{ hasPeople: boolean }>('ways').then(
      ({ hasPeople }) => setWay(hasPeople ? 'password' : 'first'),
      () => setWay('password'),
    )
  }, [])
  if (way === undefined)
    return (
      <main>
        <Loading />
      </main>
    )
  const hasCode = way !== 'password'
  const submit = (event: Event): void => {
    const fields = fieldsOf(event)
    const password = fields(hasCode ? 'newPassword' : 'password')
    start(() =>
      logIn(hasCode ? 'code' : 'password', {
        name: fields('name'),
        code: fields('code'),
        password,
      }),
    )
  }
  return (
    <main class="login">
      <p class="brand">
        <Icon name="logo" /> Mycelium
      </p>
      <form class="card" onSubmit={submit}>
        <h1>{WAYS[way][0]}</h1>
        {hasCode && <p class="muted">{WAYS[way][1]}</p>}
        {hasCode && <Field label="Code" name="code" placeholder="XXXX-XXXX-XXXX" />}
        <Field
          label="Name"
          name="name"
          autocomplete="username"
          hint={way === 'first' && 'Use letters, digits and hyphens.'}
        />
        {hasCode ? (
          <NewPassword />
        ) : (
          <Field label="Password" name="password" autocomplete="current-password" />
        )}
        <Failure error={error} />
        <button class="primary" aria-disabled={isBusy}>
          Log in
        </button>
        {!hasCode && canUsePasskeys() && (
          <button type="button" onClick={() => start(logInByPasskey)}>
            Use a passkey
          </button>
        )}
        {way !== 'first' && (
          <button type="button" class="link" onClick={() => setWay(hasCode ? 'password' : 'code')}>
            {hasCode ? 'I have a password' : 'I have a code, or forgot my password'}
          </button>
        )}
      </form>
      <p class="muted">
        To end your browser's warning, install <a href="/ca.crt">the network's certificate</a>.
      </p>
    </main>
  )
}
