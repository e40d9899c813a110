// A form as a browser sends it (FormData), signed by minio-js: run by post_form_test.py, which says where in the
// environment.
import assert from 'node:assert/strict'
import * as Minio from 'minio'

const endpoint = new URL(process.env.AWS_ENDPOINT_URL ?? '')
const client = new Minio.Client({
  endPoint: endpoint.hostname,
  port: Number(endpoint.port),
  useSSL: endpoint.protocol === 'https:',
  accessKey: process.env.AWS_ACCESS_KEY_ID,
  secretKey: process.env.AWS_SECRET_ACCESS_KEY,
  region: process.env.AWS_DEFAULT_REGION,
})

const policy = client.newPostPolicy()
policy.setBucket('forms')
policy.setKeyStartsWith('js/')
policy.setContentType('text/plain')
policy.setContentLengthRange(1, 1024)
policy.setUserMetaData({ who: 'me' })
policy.setExpires(new Date(Date.now() + 60000))
const { postURL, formData } = await client.presignedPostPolicy(policy)

/** @param {string} content */
async function post(content) {
  const form = new FormData()
  for (const [name, value] of Object.entries({ ...formData, key: 'js/${filename}' })) form.append(name, value)
  form.append('file', new Blob([content]), 'na\u00efve.txt')
  return fetch(postURL, { method: 'POST', body: form })
}

assert.equal((await post('hello')).status, 204)
const stat = await client.statObject('forms', 'js/na\u00efve.txt')
assert.deepEqual([stat.size, stat.metaData['content-type'], stat.metaData.who], [5, 'text/plain', 'me'])
const refused = await post('x'.repeat(1025))
assert.equal(refused.status, 400)
assert.match(await refused.text(), /<Code>EntityTooLarge</)
console.log('done')
