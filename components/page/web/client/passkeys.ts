/** Creates and uses passkeys with the browser's Web Authentication API. */
import { fromBase64, toBase64Url } from './base64.ts'
import type { Input } from './commands.ts'
import { askLogin, logIn } from './http.ts'

/** ES256 and RS256, as COSE numbers them. Both sign a SHA-256 hash. */
const ALGORITHMS = [-7, -257]

/** A passkey belongs to a host name, so browsers refuse it at an IP address. */
export const canUsePasskeys = (): boolean =>
  'PublicKeyCredential' in window && !/^[\d.]+$|^\[/.test(location.hostname)

export async function createPasskey(owner: {
  readonly name: string
  readonly network: string
}): Promise<Input<'page.credentials'>['addPasskey']> {
  const { name, network } = owner
  const random = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(16))
  const { id, response } = (await navigator.credentials.create({
    publicKey: {
      rp: { name: network },
      user: { id: random(), name, displayName: name },
      // Without attestation, nothing signs this challenge.
      challenge: random(),
      pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
      authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
    },
  })) as PublicKeyCredential
  const key = (response as AuthenticatorAttestationResponse).getPublicKey()
  if (key === null) throw new Error('This browser does not tell the public key of the passkey.')
  return { id, publicKey: toBase64Url(key), origin: location.origin }
}

export async function logInByPasskey(): Promise<void> {
  const { challenge } = await askLogin<{ challenge: string }>('challenge')
  const credential = (await navigator.credentials.get({
    publicKey: { challenge: fromBase64(challenge), userVerification: 'required' },
  })) as PublicKeyCredential
  const response = credential.response as AuthenticatorAssertionResponse
  await logIn('passkey', {
    id: credential.id,
    clientData: toBase64Url(response.clientDataJSON),
    authenticatorData: toBase64Url(response.authenticatorData),
    signature: toBase64Url(response.signature),
  })
}
