// A real OpenID Connect provider on loopback. Arguments: the registry's origin, and a JSON file of claims by subject.
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import Provider from "oidc-provider";

const [site, accounts] = process.argv.slice(2);
const server = createServer();
await new Promise((listening) => server.listen(0, "127.0.0.1", listening));
const issuer = `http://127.0.0.1:${server.address().port}`;

const client = {
  client_secret: "secret",
  token_endpoint_auth_method: "client_secret_post",
  redirect_uris: [`${site}/sign-in/sso/callback/`],
  post_logout_redirect_uris: [`${site}/sign-in/`],
};

// Entra ID lets an ID token expire after the request's max_age. The library refuses a lifetime of 0.
let lastMaxAge;

const provider = new Provider(issuer, {
  clients: [
    { ...client, client_id: "registry", require_auth_time: true },
    { ...client, client_id: "without-auth-time" },
    { ...client, client_id: "only-basic" },
    { ...client, client_id: "like-entra" },
    { ...client, client_id: "decodes", client_secret: "ab+cd%41" },
    // To a client whose secret is ab+cd%41, this is a provider that doesn't decode Basic credentials.
    { ...client, client_id: "does-not-decode", client_secret: "ab cdA" },
  ],
  pkce: { required: () => true },
  ttl: { IdToken: (_context, _token, { clientId }) => (clientId === "like-entra" ? lastMaxAge : 3600) },
  claims: {
    profile: ["name", "preferred_username", "groups", "hasgroups", "upn", "realm_access"],
    email: ["email", "email_verified"],
  },
  findAccount: (_context, sub) => ({
    accountId: sub,
    claims: () => ({ sub, ...JSON.parse(readFileSync(accounts))[sub] }),
  }),
  // As in a company, users aren't asked for their consent.
  async loadExistingGrant({ oidc }) {
    const grant = new provider.Grant({ clientId: oidc.client.clientId, accountId: oidc.session.accountId });
    grant.addOIDCScope("openid profile email");
    await grant.save();
    return grant;
  },
});

provider.use(async (context, next) => {
  // Lets a test make the browser's session a minute old.
  if (context.path === "/earlier") {
    const session = await provider.Session.get(context);
    session.loginTs -= 60;
    await session.persist();
    context.status = 204;
    return;
  }
  if (context.path === "/auth") lastMaxAge = Number(context.query.max_age ?? 3600) || -1;
  await next();
  // The library accepts both ways of sending the secret. Okta only accepts the registered one.
  if (context.path === "/token" && context.oidc.client?.clientId === "only-basic" && !context.get("authorization")) {
    context.status = 401;
    context.body = { error: "invalid_client" };
  }
  // The built-in pages would load a font from the internet.
  if (typeof context.body === "string") context.body = context.body.replaceAll(/@import url\(.*?\);/g, "");
});
server.on("request", provider.callback());
console.log(issuer);
