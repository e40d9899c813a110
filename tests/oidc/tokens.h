// Tokens that npm's jose and Node.js have signed, and their public keys.
// Nobody has the private keys.
#pragma once

#include <string_view>
#include <utility>

namespace drumlin::oidc::test {

// RSA with 2048 bits, P-256, and RSA with 1024 bits.
inline constexpr std::string_view kKeys =
    R"({"keys":[{"kid":"r","kty":"RSA","n":"8eFN4Gtp_JmpX2RiVSGeLrvjJa8wzlRXqUKySzZ49Kbw1zg7K)"
    R"(ahmW_eUlqizY7UhjEx9sGl_lVNq3FIYStEouRj2BwAiov8xzQLrfC8gIwEPyTStm2KUJizStxmxGsGZ-WdjX_r)"
    R"(kpY8QeZyH_q_Jph9JIze8Faj3ueSFa9VD9vyFi5YVpEYBPnaNde7wYBKxAn2Tk4CG3oJFR0X9zVH7CEV8q7OY9)"
    R"(vUY9OtmwQNKebb-UIPG4rr0qkHMzByJWEU9LJLvJpCLclN_Ji8OXRgcT5ZLKBOwUnqkrJAN28Dsg6djY2d7jj2)"
    R"(WFUlxBQlWgT6y2VEM60lND7FYfjySMXcJMw","e":"AQAB"},{"kid":"e","kty":"EC","x":"CWcsWmbMp7)"
    R"(wjwCx4807yL73V-brBqRJPHl7WQrlUW4A","y":"j_rFMISTuvi4ujNhRivvqqXDYJxQ5rB7bCJT-3pYiZk",")"
    R"(crv":"P-256"},{"kid":"w","kty":"RSA","n":"qztuwo8aq-VfwVuoJA0i9D1zNf8zZqHtEl02cV_DpnUy)"
    R"(dji2WdtRjl8MfzqMxP033XCJOVsUzuGT3aEAoBUULyrgDnn_JOYolZvzBbRPZrOoYiNdM18qNjDaYfKNaVC4mp)"
    R"(DAQK_qYK8R78cb3nZzIomTSk-Uarw8LRO8hy-PqEE","e":"AQAB"}]})";

// Of all tokens.
inline constexpr std::string_view kClaims =
    R"({"iss":"https://id.test","aud":"app","sub":"s","exp":2000,"groups":["/a","b"],"k.io":{)"
    R"("ns":"shop"}})";

// By algorithm.
inline constexpr std::pair<std::string_view, std::string_view> kTokens[] = {
    {"RS256",
     "eyJhbGciOiJSUzI1NiIsImtpZCI6InIifQ.eyJpc3MiOiJodHRwczovL2lkLnRlc3QiLCJhdWQiOiJhcHAiLCJ"
     "zdWIiOiJzIiwiZXhwIjoyMDAwLCJncm91cHMiOlsiL2EiLCJiIl0sImsuaW8iOnsibnMiOiJzaG9wIn19.ZrRI"
     "FVFc3AMcB4zkNX2hZzmMdp9Sbfd5nvdhtSA7l_IxScE3qMiSUQZLfP3W8ndiVuTgshSCyuO66_64RdDE8i354W"
     "7i-z9SdB5kOmovRfrNMzFzSMDLHopwhaN6EGvBIJyDi0fP9Eay5pNpwiACmbtt46S-zpcvqJBfVxD1nPMJHrDb"
     "JekdcCcA6uZiuOytv9KbV-QyoodvYrykokgr9aTI8bWw4xIcqek76JIYBdSm_ZZaWAh2kfeV5m1QKx7XO0eI9F"
     "3b6QIiywNkPYRDojOrIvXEXzu-adf7H0lqMHakRrBE6CHW6VjgqzIWgwCzlan4OIzSfPtmhju-ENISQg"},
    {"PS256",
     "eyJhbGciOiJQUzI1NiIsImtpZCI6InIifQ.eyJpc3MiOiJodHRwczovL2lkLnRlc3QiLCJhdWQiOiJhcHAiLCJ"
     "zdWIiOiJzIiwiZXhwIjoyMDAwLCJncm91cHMiOlsiL2EiLCJiIl0sImsuaW8iOnsibnMiOiJzaG9wIn19.t9ID"
     "t0a7YRzFTkkztobsU2LflHC-Xgvo4jnRyg-luGsEU1j0pX1a8JFfkPUOdvoIelT1oXys-oN2g4NRUssCoHQqKv"
     "d1nGOXH5dsB4XJMZ2vHS5_R6sTMYpxbxmLnFGO44S0bwhtpafPbyvmOsy6vM6GTgYi9ehEpzUDjgfMqceJ6XKK"
     "oypxedbo_wDbDPNKjhXO-IZnREpBQshdU96H7kkvwkgDUx4Qm9vQjpnWGZ-K1Iia55lapuYOwXfXSfDCeGK5ge"
     "qjQna4wxdJG7zLdzMWinNuQtnMAQMidx5HhmP7QDkZBXdbQOrR1KlgiFPMfe-Zd9XPPgGwB2Ox7dE8qw"},
    {"ES256",
     "eyJhbGciOiJFUzI1NiIsImtpZCI6ImUifQ.eyJpc3MiOiJodHRwczovL2lkLnRlc3QiLCJhdWQiOiJhcHAiLCJ"
     "zdWIiOiJzIiwiZXhwIjoyMDAwLCJncm91cHMiOlsiL2EiLCJiIl0sImsuaW8iOnsibnMiOiJzaG9wIn19.JBkx"
     "ti7oRVH6-PmIvyIZknPhGT6XGMuAPCzCTSH2S6wyC9U2XaeJyzxBRaAUgOncaZsZW1nTUiTnoSPIeztAPg"},
};

inline constexpr std::string_view kTokenOfShortKey =
    "eyJhbGciOiJSUzI1NiIsImtpZCI6IncifQ.eyJpc3MiOiJodHRwczovL2lkLnRlc3QiLCJhdWQiOiJhcHAiLCJ"
    "zdWIiOiJzIiwiZXhwIjoyMDAwLCJncm91cHMiOlsiL2EiLCJiIl0sImsuaW8iOnsibnMiOiJzaG9wIn19.d2dC"
    "sYtQV3xOmoKAqCW52CTuhqcdeNQz6lIVAouRDUqEikLZf7WAgImw-_mL31i9CZ-WX86Dn0gEXVCTjjkj-EnGOP"
    "SgoXP1ZSuzT8kmAaa85oKt8DmURSqBObD1hk29004FepaAo7wDKEwLiB6gYNqUy6KeNlh-u6bKdZ3IpdE";

}  // namespace drumlin::oidc::test
