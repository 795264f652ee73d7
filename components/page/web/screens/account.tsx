import type { VNode } from 'preact'
import { type Action, ActionButton } from '../actions/action.tsx'
import { call, type Input } from '../client/commands.ts'
import { forgetKey, nameOf } from '../client/http.ts'
import { useNetwork } from '../client/network.ts'
import { canUsePasskeys, createPasskey } from '../client/passkeys.ts'
import { useCommand } from '../client/use-command.ts'
import { Field, type Fields, NewPassword } from '../parts/form.tsx'
import { Card, Facts, Heading, Loaded, type Row, Table } from '../parts/layout.tsx'
import { Time, Urls } from '../parts/values.tsx'

type Change = Omit<Input<'page.credentials'>, 'password'>

/** Returns an action that the current password confirms. */
function confirmed(
  label: string,
  changeOf: (fields: Fields) => Change | Promise<Change>,
  more?: VNode,
): Action {
  return {
    label,
    title: label,
    plan: () => ({
      body: (
        <>
          <Field label="Current password" name="password" autocomplete="current-password" />
          {more}
        </>
      ),
      run: async (options, fields) => {
        await call(
          'page.credentials',
          { ...(await changeOf(fields)), password: fields('password') },
          options,
        )
        return <p>The change is saved.</p>
      },
    }),
  }
}

const CHANGE_PASSWORD = confirmed(
  'Change the password',
  (fields) => ({ newPassword: fields('newPassword') }),
  <>
    <NewPassword />
    <p>This logs your other browsers out.</p>
  </>,
)

export function AccountScreen(): VNode {
  const { me, page } = useNetwork()
  const owner = { name: me.name, network: page.network }
  const add = confirmed('Add a passkey', async () => ({ addPasskey: await createPasskey(owner) }))
  // The browser forgets its key even if no majority can revoke it.
  const logOut = (): void => void call('access.logout', {}).then(forgetKey, forgetKey)
  const addresses = {
    Shared: page.sharedUrls.length > 0 ? <Urls urls={page.sharedUrls} /> : page.sharedLack,
    ...Object.fromEntries(
      page.machines.map(({ node, urls }) => [nameOf(node), <Urls urls={urls} />]),
    ),
  }
  return (
    <>
      <Heading
        title={me.name}
        actions={
          <>
            <ActionButton action={CHANGE_PASSWORD} />
            <button type="button" onClick={logOut}>
              Log out
            </button>
          </>
        }
      >
        Your roles are {me.grants.join(', ')}.
      </Heading>
      <Card title="Passkeys" actions={canUsePasskeys() && <ActionButton action={add} />}>
        <Loaded query={useCommand('page.passkeys', {}, 60_000)}>
          {({ passkeys }) => (
            <Table
              head={['Valid at', 'Added', 'Action']}
              empty="You have none. They work only at a host name, and with the certificate below."
              rows={passkeys.map(({ id, origin, addedAtMs }): Row => [
                id,
                origin,
                <Time at={addedAtMs} />,
                <ActionButton
                  action={confirmed('Remove the passkey', () => ({ removePasskey: id }))}
                />,
              ])}
            />
          )}
        </Loaded>
      </Card>
      <Card title="Addresses of this page">
        <Facts of={addresses} />
      </Card>
      <Card
        title="The network's certificate"
        actions={
          <a class="button" href="/ca.crt">
            Download
          </a>
        }
      >
        <p>
          Install it as a trusted authority to end your browser's warning. It is valid only for
          local names and private addresses. Compare the fingerprint of the file with what "mycelium
          page" prints.
        </p>
        <code>{page.fingerprint}</code>
      </Card>
    </>
  )
}
