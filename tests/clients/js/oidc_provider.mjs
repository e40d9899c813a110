// An OpenID Connect provider on loopback, which support/oidc.py runs. It prints its issuer, and ends
// with its standard input. Any password signs an account in.
//
// Environment: ACCOUNTS (JSON: the claims of each account), CLIENT_SECRET, and for https
// TLS_CERTIFICATE and TLS_KEY. Tests control it by posting JSON to /test/NAME: see `controls`.
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { json, text } from 'node:stream/consumers'
import { CompactSign } from 'jose'
import Provider from 'oidc-provider'

/** @type {Record<string, Record<string, unknown>>} */
const accounts = JSON.parse(process.env.ACCOUNTS ?? '{}')
const LOGIN_PAGE = `<!doctype html>
<html lang="en"><title>Test provider</title><link rel="icon" href="data:,">
<main><h1>Test provider</h1><form method="post">
<label>Login <input name="login" autofocus></label>
<label>Password <input name="password" type="password"></label>
<button type="submit">Sign in</button>
</form></main></html>`

/** @typedef {import('node:crypto').webcrypto.JsonWebKey & {kid: string}} PrivateKey */

/** @returns {Record<string, PrivateKey>} private keys, by family of algorithms */
function newKeys() {
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })
  const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' })
  return { rsa: { ...rsa, kid: randomUUID() }, ec: { ...ec, kid: randomUUID() } }
}

/** @returns {Provider} one that publishes the current keys */
function newProvider() {
  const redirect = { redirect_uris: ['http://127.0.0.1/v1/session/callback'] }
  const made = new Provider(issuer, {
    clients: [
      { client_id: 'drumlin', client_secret: process.env.CLIENT_SECRET, ...redirect },
      { client_id: 'drumlin-public', token_endpoint_auth_method: 'none', ...redirect },
    ],
    jwks: { keys: Object.values(keys) },
    pkce: { required: () => true },
    claims: {
      openid: ['sub'],
      profile: ['preferred_username', 'groups', 'policy', 'tenant'],
      email: ['email', 'email_verified'],
    },
    conformIdTokenClaims: false,
    cookies: { keys: [randomUUID()] },
    // The package's own pages load a font from the internet.
    features: { devInteractions: { enabled: false } },
    renderError: (context, error) => {
      context.body = JSON.stringify(error)
    },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount: (_, id) => ({ accountId: id, claims: () => ({ ...accounts[id], sub: id }) }),
  })
  // The nodes choose their ports after the provider has started.
  made.Client.prototype.redirectUriAllowed = (/** @type {string} */ uri) =>
    /^https?:\/\/(127\.0\.0\.1|localhost):\d+\/v1\/session\/callback$/.test(uri)
  return made
}

/**
 * Shows the login page, or takes its form. An unknown account is refused.
 * @param {http.IncomingMessage} request
 * @param {http.ServerResponse} response
 */
async function interact(request, response) {
  const { params } = await provider.interactionDetails(request, response)
  if (request.method !== 'POST') {
    response.writeHead(200, { 'Content-Type': 'text/html; charset=utf-8' }).end(LOGIN_PAGE)
    return
  }
  const accountId = new URLSearchParams(await text(request)).get('login') ?? ''
  if (!Object.hasOwn(accounts, accountId)) {
    await provider.interactionFinished(request, response,
      { error: 'access_denied', error_description: 'unknown account' })
    return
  }
  const grant = new provider.Grant({ accountId, clientId: String(params.client_id) })
  grant.addOIDCScope(String(params.scope))
  await provider.interactionFinished(request, response,
    { login: { accountId }, consent: { grantId: await grant.save() } })
}

/** @type {Record<string, (asked: any) => unknown>} */
const controls = {
  sign: ({ header, claims }) => {
    const key = header.alg.startsWith('ES') ? keys.ec : keys.rsa
    return new CompactSign(Buffer.from(JSON.stringify(claims)))
      .setProtectedHeader({ kid: key.kid, ...header }).sign({ ...key })
  },
  rotate: () => {
    keys = newKeys()
    provider = newProvider()
  },
  available: (wanted) => {
    available = wanted
  },
  // The path and the header Authorization of each request since the last call.
  requests: () => requests.splice(0),
}

/**
 * @param {http.IncomingMessage} request
 * @param {http.ServerResponse} response
 */
async function serve(request, response) {
  const path = (request.url ?? '').split('?')[0]
  if (path.startsWith('/test/')) {
    const answer = await controls[path.slice('/test/'.length)](await json(request))
    response.end(JSON.stringify(answer ?? null))
    return
  }
  requests.push([path, request.headers.authorization ?? ''])
  if (!available) request.socket.destroy()
  else if (path.startsWith('/interaction/')) await interact(request, response)
  else await provider.callback()(request, response)
}

const { TLS_CERTIFICATE, TLS_KEY } = process.env
const server = TLS_CERTIFICATE && TLS_KEY
  ? https.createServer({ cert: readFileSync(TLS_CERTIFICATE), key: readFileSync(TLS_KEY) })
  : http.createServer()
server.on('request', (request, response) =>
  serve(request, response).catch((error) => response.writeHead(500).end(String(error))))
await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(null)))
const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
const issuer = `${TLS_KEY ? 'https' : 'http'}://127.0.0.1:${port}`
/** @type {string[][]} */
const requests = []
let available = true
let keys = newKeys()
let provider = newProvider()
console.log(issuer)
process.stdin.on('end', () => process.exit()).resume()
