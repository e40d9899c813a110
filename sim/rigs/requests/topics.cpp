#include "sim/rigs/requests/topics.h"

namespace drumlin::sim::requests {
namespace {

// The bodies are x and y, and the ETag in conditions is that of x.
// clang-format off
constexpr std::string_view kCreateBucket = "ask 1 PUT /box";
constexpr Form kPut{
    "PUT /box/⟨a|a|b⟩⟨|| x-amz-meta-m:⟨1|2⟩| x-amz-tagging:⟨t=1|t=2&u=2⟩| x-amz-acl:public-read| "
    "x-amz-server-side-encryption:AES256⟩ -- ⟨x|y⟩"};
constexpr Form kPutIf{
    "PUT /box/⟨a|a|b⟩ ⟨If-None-Match:*|If-Match:\"9dd4e461268c8034f5c8564e155c67a6\"⟩ -- ⟨x|y⟩"};
constexpr Form kDelete{"DELETE /box/⟨a|a|b⟩⟨|| If-Match:\"9dd4e461268c8034f5c8564e155c67a6\"⟩"};
constexpr Form kRename{
    "PUT /box/⟨a?renameObject x-amz-rename-source:b|b?renameObject x-amz-rename-source:a⟩"
    "⟨|| If-None-Match:*| x-amz-rename-source-if-match:\"9dd4e461268c8034f5c8564e155c67a6\"⟩"};
constexpr Form kCopy{"PUT /box/⟨a x-amz-copy-source:/box/b|b x-amz-copy-source:/box/a⟩", false};
constexpr Form kCopyOntoItself{
    "PUT /box/a x-amz-copy-source:/box/a x-amz-metadata-directive:REPLACE x-amz-meta-m:⟨3|4⟩"};
constexpr Form kTransact{
    R"(POST /v1/transactions -- {"writes":[{"bucket":"box",⟨)"
    R"("key":"a","⟨move|copy⟩_from":{"bucket":"box","key":"b"}|)"
    R"("key":"b","⟨move|copy⟩_from":{"bucket":"box","key":"a"}|"key":"a","metadata":{"m":"5"}|)"
    R"("key":"a","delete":true},{"bucket":"box","key":"b","value":"y"⟩}]})"};
constexpr Form kDeleteBoth{
    "POST /box?delete x-drumlin-atomic:true -- "
    "<Delete><Object><Key>a</Key></Object><Object><Key>b</Key></Object></Delete>"};
constexpr Form kVersioning{
    "PUT /box?versioning -- <VersioningConfiguration><Status>⟨Enabled|Suspended⟩</Status>"
    "</VersioningConfiguration>"};
constexpr Form kTagVersion{
    "PUT /box/⟨a|a|b⟩?tagging⟨|&versionId=$⟨0|1|2⟩⟩ -- <Tagging><TagSet><Tag><Key>t</Key>"
    "<Value>⟨3|4⟩</Value></Tag></TagSet></Tagging>"};
constexpr Form kGet{"GET /box/⟨a|b|a?tagging|a?acl⟩"};

Topic objects() {
  return {{kCreateBucket, "ask 1 PUT /box/a x-amz-tagging:t=1 -- x", "versions box",
           "watch GET /box/a?tagging", "watch GET /box/a?acl", "watch GET /box/b?acl"},
          {kPut, kPut, kPutIf, kDelete, kRename, kCopy, kCopyOntoItself, kTransact, kDeleteBoth,
           kTagVersion, kGet,
           {"⟨PUT|GET⟩ /box/a x-amz-server-side-encryption-customer-algorithm:AES256 "
            "x-amz-server-side-encryption-customer-key:"
            "a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s= "
            "x-amz-server-side-encryption-customer-key-md5:mT2HRsMGJ5IX5C+0rreZ8Q==⟨| -- x⟩"},
           {"DELETE /box/⟨a|b⟩?tagging"},
           {"PUT /box/⟨a|b⟩?acl x-amz-acl:⟨private|public-read⟩"}}};
}

Topic versions() {
  constexpr std::string_view kEnableVersioning =
      "ask 1 PUT /box?versioning -- <VersioningConfiguration><Status>Enabled</Status>"
      "</VersioningConfiguration>";
  return {{kCreateBucket, "ask 1 PUT /box/a -- x",
           kEnableVersioning,
           "versions box", "watch GET /box/a", "watch GET /box?list-type=2"},
          {kPut, kPutIf, kDelete, kRename, kCopyOntoItself, kTransact, kDeleteBoth, kVersioning,
           kTagVersion, kGet,
           {"DELETE /box⟨/a|⟩"},
           {"DELETE /box/⟨a|a|b⟩?versionId=⟨$0|$1|$2|null⟩"},
           {"DELETE /box/a?versionId=$0⟨| If-Match:\"9dd4e461268c8034f5c8564e155c67a6\"⟩"},
           {"PUT /box/⟨a|b⟩ x-amz-copy-source:/box/a?versionId=$⟨0|1⟩", false},
           {"PUT /box/a x-amz-drumlin-source-version-id:⟨null|11111111-1111-1111-1111-111111111111⟩"
 " -- ⟨x|y⟩"}}};
}

Topic locks() {
  return {{"ask 1 PUT /box x-amz-bucket-object-lock-enabled:true",
           "ask 1 PUT /box/a⟨| x-amz-object-lock-legal-hold:ON⟩⟨| x-amz-object-lock-mode:"
           "⟨GOVERNANCE|COMPLIANCE⟩ x-amz-object-lock-retain-until-date:2101-01-01T00:00:00Z⟩ -- x",
           "versions box", "watch GET /box?object-lock"},
          {kDelete, kRename, kCopyOntoItself, kTransact, kVersioning,
           {"PUT /box/a⟨| x-amz-object-lock-legal-hold:ON⟩⟨| x-amz-object-lock-mode:"
            "⟨GOVERNANCE|COMPLIANCE⟩ x-amz-object-lock-retain-until-date:2101-01-01T00:00:00Z⟩"
            " -- y"},
           {"PUT /box/a x-amz-drumlin-source-version-id:⟨null|$0⟩ -- y"},
           {"DELETE /box/a?versionId=$⟨0|1⟩⟨| x-amz-bypass-governance-retention:true⟩"},
           {"DELETE /box/a?versionId=$⟨0|1⟩⟨| x-amz-bypass-governance-retention:true⟩"},
           {"POST /box?delete⟨| x-amz-bypass-governance-retention:true⟩ -- <Delete><Object>"
            "<Key>a</Key><VersionId>$⟨0|1⟩</VersionId></Object></Delete>", false},
           {"PUT /box/a?legal-hold⟨|&versionId=$⟨0|1⟩⟩ -- <LegalHold><Status>⟨ON|ON|OFF⟩</Status>"
            "</LegalHold>"},
           {"PUT /box/a?retention⟨|&versionId=$⟨0|1⟩⟩⟨| x-amz-bypass-governance-retention:true⟩ -- "
            "<Retention>⟨|<Mode>⟨GOVERNANCE|COMPLIANCE⟩</Mode><RetainUntilDate>210⟨0|1|2⟩-01-01T"
            "00:00:00Z</RetainUntilDate>|<Mode>GOVERNANCE</Mode><RetainUntilDate>2102-01-01T"
            "00:00:00Z</RetainUntilDate>⟩</Retention>"},
           {"PUT /box?object-lock -- <ObjectLockConfiguration><ObjectLockEnabled>Enabled"
            "</ObjectLockEnabled>⟨|<Rule><DefaultRetention><Mode>⟨GOVERNANCE|COMPLIANCE⟩</Mode>"
            "<Days>⟨10|20⟩</Days></DefaultRetention></Rule>⟩</ObjectLockConfiguration>"}}};
}

Topic buckets() {
  return {{kCreateBucket, "versions box", "watch GET /", "watch GET /box?versioning",
           "watch GET /box?object-lock", "watch GET /box?encryption", "watch GET /box?tagging"},
          {kPut, kDelete, kVersioning,
           {"PUT /box⟨| x-amz-bucket-object-lock-enabled:true⟩"},
           {"PUT /box If-None-Match:*"},
           {"DELETE /box"},
           {"DELETE /box"},
           {"DELETE /box/a?versionId=$0"},
           {"PUT /box?object-lock -- <ObjectLockConfiguration><ObjectLockEnabled>Enabled"
            "</ObjectLockEnabled></ObjectLockConfiguration>"},
           {"PUT /box?encryption -- <ServerSideEncryptionConfiguration><Rule>"
            "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
            "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"},
           {"PUT /box?tagging -- <Tagging><TagSet><Tag><Key>t</Key><Value>⟨1|2⟩</Value></Tag>"
            "</TagSet></Tagging>"},
           {"DELETE /box?⟨encryption|tagging⟩"}}};
}

Topic publicity() {
  return {{kCreateBucket, "ask 1 PUT /box/a -- x", "watch GET /box?policy", "watch GET /box?acl",
           "watch GET /box?publicAccessBlock", "watch GET /box?ownershipControls",
           "watch GET /box/a?acl", "watch GET /box?policyStatus"},
          {{"PUT /box/a⟨| x-amz-acl:public-read⟩ -- x"},
           {"PUT /box⟨|/a⟩?acl x-amz-acl:⟨private|public-read⟩"},
           {"PUT /box?acl x-amz-acl:public-read"},
           {R"(PUT /box?policy -- {"Version":"2012-10-17","Statement":[{"Effect":"⟨Allow|Deny⟩",)"
            R"("Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::box/b"}]})"},
           {"PUT /box?publicAccessBlock -- <PublicAccessBlockConfiguration>⟨<BlockPublicAcls>true"
            "</BlockPublicAcls>|<BlockPublicPolicy>true</BlockPublicPolicy>|<IgnorePublicAcls>true"
            "</IgnorePublicAcls>⟩</PublicAccessBlockConfiguration>"},
           {"PUT /box?ownershipControls -- <OwnershipControls><Rule><ObjectOwnership>"
            "⟨BucketOwnerEnforced|ObjectWriter⟩</ObjectOwnership></Rule></OwnershipControls>"},
           {"DELETE /box?⟨policy|publicAccessBlock|ownershipControls⟩"}}};
}

constexpr std::string_view kCreateAlice = R"(ask 1 POST /v1/users -- {"name":"alice"})";
constexpr std::string_view kCreateBob = R"(ask 1 POST /v1/users -- {"name":"bob"})";
constexpr std::string_view kKeyOfAlice =
    R"(ask 1 POST /v1/users/alice/keys -- {"access_key":"ALICE","secret_key":"the-first-secret"})";
constexpr std::string_view kKeyOfBob =
    R"(ask 1 POST /v1/users/bob/keys -- {"access_key":"BOB","secret_key":"the-first-secret"})";

// The bucket is Alice's, until she deletes it.
Topic visitors() {
  return {{kCreateAlice, kCreateBob, kKeyOfAlice, kKeyOfBob,
           "ask 1 PUT /box As:ALICE⟨| x-amz-acl:public-read-write⟩", "versions box",
           "watch GET /box?policy", "watch GET /box?acl", "watch GET /box/a?acl",
           "watch GET /box/a As:BOB", "watch GET /box?ownershipControls"},
          {{"PUT /box/a As:ALICE⟨| x-amz-acl:⟨public-read|private⟩| x-amz-tagging:t=1⟩ -- ⟨x|y⟩"},
           {"PUT /box/a As:BOB⟨| x-amz-acl:bucket-owner-full-control⟩ -- ⟨x|y⟩"},
           {"GET /box⟨/a|/a|/a?acl|/a?tagging|?list-type=2⟩ As:BOB"},
           {"DELETE /box/a As:⟨ALICE|BOB⟩"},
           {"⟨PUT /box If-None-Match:*|DELETE /box⟩ As:⟨ALICE|BOB⟩"},
           {"PUT /box/a?acl As:⟨ALICE|BOB⟩ x-amz-acl:⟨private|public-read⟩"},
           {"PUT /box?acl As:ALICE x-amz-acl:⟨private|public-read-write⟩"},
           {"DELETE /box⟨?policy|/a?tagging⟩ As:ALICE"},
           {R"(PUT /box?policy As:ALICE -- {"Version":"2012-10-17","Statement":[{"Effect":)"
            R"("⟨Allow|Allow|Deny⟩","Principal":"*","Resource":"arn:aws:s3:::box/a","Action":⟨)"
            R"(["s3:GetObject","s3:PutObject","s3:DeleteObject"]|"s3:GetObject","Condition":)"
            R"({"StringEquals":{"s3:ExistingObjectTag/t":"1"}}⟩}]})"},
           {"PUT /box?ownershipControls As:ALICE -- <OwnershipControls><Rule><ObjectOwnership>"
            "⟨BucketOwnerEnforced|BucketOwnerPreferred|ObjectWriter⟩</ObjectOwnership></Rule>"
            "</OwnershipControls>"}}};
}

// Bob may change only the tags of an object that has t=1.
Topic taggers() {
  constexpr std::string_view kAllowByTag =
      R"(ask 1 PUT /box?policy -- {"Version":"2012-10-17","Statement":[{"Effect":"Allow",)"
      R"("Principal":"*","Action":["s3:PutObjectTagging","s3:DeleteObjectTagging"],"Resource":)"
      R"("arn:aws:s3:::box/a","Condition":{"StringEquals":{"s3:ExistingObjectTag/t":"1"}}}]})";
  return {{kCreateAlice, kCreateBob, kKeyOfAlice, kKeyOfBob, "ask 1 PUT /box As:ALICE", kAllowByTag,
           "versions box", "watch GET /box/a?tagging"},
          {{"PUT /box/a As:ALICE x-amz-tagging:⟨t=1 -- x|t=2 -- y⟩"},
           {"DELETE /box/a As:ALICE"},
           {"PUT /box/a?tagging As:⟨ALICE|BOB|BOB⟩ -- <Tagging><TagSet><Tag><Key>t</Key>"
            "<Value>⟨1|3⟩</Value></Tag></TagSet></Tagging>"},
           {"DELETE /box/a?tagging As:BOB"}}};
}

// Each request that is denied is tried in another way. The key `a` has an imported version with the
// ids $0 and $1, the ordinary version $3, and a delete marker.
Topic denials() {
  constexpr std::string_view kNarrowKey =
      R"(ask 1 POST /v1/users/alice/keys -- {"access_key":"NARROW",)"
      R"("secret_key":"the-first-secret","policy":"{\"Statement\":{\"Effect\":\"Allow\",)"
      R"(\"Action\":\"s3:GetObject\",\"Resource\":\"*\"}}"})";
  constexpr std::string_view kNamedAddition =
      R"(ask 1 POST /v1/transactions As:ALICE -- {"name":"t","namespace":"n",)"
      R"("writes":[{"key":"a","add":7654321}]})";
  constexpr std::string_view kSuspend =
      "ask 1 PUT /box?versioning -- <VersioningConfiguration><Status>Suspended</Status>"
      "</VersioningConfiguration>";
  constexpr std::string_view kEnable =
      "ask 1 PUT /box?versioning -- <VersioningConfiguration><Status>Enabled</Status>"
      "</VersioningConfiguration>";
  constexpr std::string_view kImport =
      "ask 1 PUT /box/a x-amz-drumlin-source-version-id:11111111-1111-1111-1111-111111111111 "
      "x-amz-tagging:t=1 -- y";
  constexpr std::string_view kDeny =
      R"(ask 1 PUT /box?policy -- {"Version":"2012-10-17","Statement":[)"
      R"({"Effect":"Deny","Principal":{"AWS":"arn:aws:iam:::user/alice"},"Action":"s3:*",)"
      R"("Resource":"arn:aws:s3:::box/a","Condition":{"StringEquals":)"
      R"({"s3:VersionId":["$1","$3"]}}},)"
      R"({"Effect":"Deny","Principal":{"AWS":"arn:aws:iam:::user/alice"},"Action":"s3:ListBucket",)"
      R"("Resource":"arn:aws:s3:::box","Condition":{"NumericGreaterThan":{"s3:max-keys":"10"}}},)"
      R"({"Effect":"Deny","Principal":"*","Action":"s3:PutObject*","Resource":)"
      R"("arn:aws:s3:::box/b","Condition":{"StringEquals":{"s3:RequestObjectTag/t":"1"}}},)"
      R"({"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":)"
      R"("arn:aws:s3:::box/a","Condition":{"Null":{"s3:x-amz-acl":"true"}}}]})";
  return {{kCreateAlice, kCreateBob, kKeyOfAlice, kKeyOfBob, kNarrowKey,
           "ask 1 PUT /v1/kv/n As:ALICE", kNamedAddition, "ask 1 PUT /box As:ALICE", kSuspend,
           "ask 1 DELETE /box/a", kEnable, "ask 1 PUT /box/a As:ALICE -- x", kImport,
           "watch GET /box?versions&prefix=a&max-keys=1", "watch GET /box?versions", kDeny},
          {{"DELETE /box?policy", false},
           {"GET /box/a?versionId=$3 As:ALICE ~~ GET /box/a?versionId=^3 As:ALICE", false},
           {"GET /box/a?versionId=$1 As:ALICE ~~ GET /box/a?versionId=$0 As:ALICE", false},
           {"GET /box/a?versionId=$1 As:ALICE ~~ DELETE /box/a?versionId=$0 As:ALICE", false},
           {"GET /box?list-type=2 As:ALICE ~~ GET /box?list-type=2&max-keys= As:ALICE", false},
           {"PUT /box/a As:ALICE -- x ~~ PUT /box/a As:ALICE x-amz-acl: -- x", false},
           {"PUT /box/b As:ALICE x-amz-copy-source:/box/a ~~ POST /v1/transactions As:ALICE -- "
            R"({"writes":[{"bucket":"box","key":"b","copy_from":{"bucket":"box","key":"a"}}]})",
            false},
           {"GET /box/a?versionId=v0000000000000001 As:BOB ~~ GET /box/a?versionId=null As:BOB",
            false},
           {"GET /v1/kv/n?values=true As:NARROW ~~ GET /v1/transactions/t As:NARROW ~~ 7654321",
            false}}};
}

Topic values() {
  return {{"ask 1 PUT /v1/kv/n", "ask 1 PUT /v1/kv/n/a -- 1", "watch GET /v1/kv/n?values=true",
           "watch GET /v1/kv/n"},
          {{"PUT /v1/kv/n/⟨a|b⟩⟨||?ttl=1h⟩ -- ⟨1|2⟩"},
           {"PUT /v1/kv/n/⟨a|b⟩ ⟨If-None-Match:*|If-Match:\"$⟨0|1⟩\"|X-Drumlin-If-Created:$0⟩ -- 3"},
           {"PATCH /v1/kv/n/a?ttl=⟨2h|none⟩⟨| If-Match:\"$0\"⟩"},
           {"DELETE /v1/kv/n/⟨a|b⟩⟨| If-Match:\"$0\"⟩"},
           {"DELETE /v1/kv/n?prefix="},
           {"⟨PUT|DELETE⟩ /v1/kv/n"},
           {"GET /v1/kv/n?values=true&consistent=true"},
           {R"(POST /v1/transactions -- {"namespace":"n","reads":[{"key":"⟨a|b⟩"}],)"
            R"("writes":[{"key":"⟨a|b⟩","add":1},{"key":"c",⟨"add":1|"delete":true⟩}]})"},
           {R"(POST /v1/transactions -- {"namespace":"n","conditions":[{"key":"⟨a|b⟩",)"
            R"(⟨"version":$0|"absent":true⟩}],"writes":[{"key":"⟨a|b⟩",⟨"value":"4"|"delete":true⟩}]})"},
           {R"(POST /v1/transactions -- {"namespace":"n","writes":[{"key":"b",)"
            R"("⟨move|copy⟩_from":{"namespace":"n","key":"a"}}]})"}}};
}

constexpr std::string_view kCreateUser = R"(ask 1 POST /v1/users -- {"name":"u"})";
constexpr Form kUser{R"(⟨POST /v1/users -- {"name":"u"}|DELETE /v1/users/u⟩)"};
constexpr Form kPolicy{
    R"(PUT /v1/policies/p -- {"Version":"2012-10-17","Statement":[{"Effect":"⟨Allow|Deny⟩",)"
    R"("Action":"s3:GetObject","Resource":"*"}]})"};

Topic keys() {
  return {{kCreateUser,
           R"(ask 1 POST /v1/users/u/keys -- {"access_key":"KEY1","secret_key":"the-first-secret"})",
           "watch GET /v1/users/u", "watch GET /v1/keys?user=u",
           R"(watch POST /v1/keys/KEY1/check -- {"secret_key":"the-first-secret"})"},
          {kUser,
           {R"(POST /v1/users/u/keys -- {"access_key":"KEY⟨1|1|2⟩","secret_key":"the-first-secret"})"},
           {"DELETE /v1/keys/KEY1"},
           {"POST /v1/⟨keys/KEY1|keys/KEY1|users/u⟩/⟨enable|disable⟩"},
           {R"(POST /v1/keys/KEY1/update -- {"⟨name|description⟩":"⟨one|two⟩"})"},
           {R"(POST /v1/keys/KEY1/update -- {⟨"secret_key":"the-⟨first|other⟩-secret"|)"
            R"("expires":"⟨never|2100-01-01T00:00:00Z⟩"⟩})"},
           {"IAM UpdateAccessKey&UserName=u&AccessKeyId=KEY1&Status=⟨Active|Inactive⟩"},
           {"IAM DeleteAccessKey&UserName=u&AccessKeyId=KEY1"},
           {"IAM DeleteUser&UserName=u"}}};
}

Topic groups() {
  constexpr std::string_view kCreatePolicy =
      R"(ask 1 PUT /v1/policies/p -- {"Version":"2012-10-17","Statement":[{"Effect":"Allow",)"
      R"("Action":"s3:PutObject","Resource":"*"}]})";
  return {{kCreateUser, R"(ask 1 POST /v1/groups -- {"name":"g"})",
           kCreatePolicy,
           "watch GET /v1/users", "watch GET /v1/groups", "watch GET /v1/policies",
           "watch GET /v1/policies/p", "watch IAM ListUserPolicies&UserName=u"},
          {kUser, kPolicy,
           {R"(⟨POST /v1/groups -- {"name":"g"}|DELETE /v1/groups/g⟩)"},
           {"DELETE /v1/policies/p"},
           {"⟨PUT|PUT|DELETE⟩ /v1/⟨users/u|groups/g⟩/policies/p"},
           {"⟨PUT|PUT|DELETE⟩ /v1/groups/g/members/u"},
           {"POST /v1/⟨users/u|groups/g⟩/⟨enable|disable⟩"},
           {"IAM ⟨AddUserToGroup|RemoveUserFromGroup⟩&UserName=u&GroupName=g"},
           {"IAM ⟨UpdateUser&UserName=u&NewUserName=v|UpdateUser&UserName=v&NewUserName=u|"
            "UpdateGroup&GroupName=g&NewGroupName=h|UpdateUser&UserName=u&NewPath=/⟨1|2⟩/⟩"},
           {"IAM ⟨DeleteUser&UserName=u|DeleteGroup&GroupName=g⟩"},
           {R"(IAM PutUserPolicy&UserName=u&PolicyName=⟨i|j⟩&PolicyDocument={"Version":"2012-10-17",)"
            R"("Statement":[{"Effect":"Deny","Action":"s3:GetObject","Resource":"*"}]})"},
           {"IAM DeleteUserPolicy&UserName=u&PolicyName=⟨i|j⟩"}}};
}
// clang-format on

}  // namespace

const std::vector<Topic>& topics() {
  static const std::vector<Topic> kAll = {objects(),   versions(), locks(),  buckets(),
                                          publicity(), visitors(), values(), keys(),
                                          groups(),    taggers(),  denials()};
  return kAll;
}

}  // namespace drumlin::sim::requests
