// PostObject: a PutObject out of a form, with an answer for browsers.
// https://docs.aws.amazon.com/AmazonS3/latest/API/RESTObjectPOST.html
#include <optional>

#include "s3/body/posted_form.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/virtual_host.h"
#include "s3/vendor/archive_entry.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

// Encodes a URL for a header, since ${filename} can bring spaces and any letters. Returns nullopt
// for text that is not a URL, which Amazon ignores too.
std::optional<std::string> web_address(std::string_view url) {
  const auto has_scheme = [&](std::string_view scheme) {
    return url.size() > scheme.size() && http::iequals(url.substr(0, scheme.size()), scheme);
  };
  if (!has_scheme("http://") && !has_scheme("https://")) return std::nullopt;
  std::string out;
  for (const char c : url) {
    if (static_cast<unsigned char>(c) < ' ') return std::nullopt;
    const bool is_plain = c > ' ' && c <= '~' && c != '"' && c != '<' && c != '>';
    out += is_plain ? std::string(1, c) : percent_encode({&c, 1});
  }
  return out;
}

std::string with_result(std::string_view url, const Target& target, std::string_view etag) {
  const auto [page, fragment] = cut(url, '#');
  std::string out(page);
  out += page.find('?') == std::string_view::npos ? '?' : '&';
  out += "bucket=" + percent_encode(target.bucket, false) +
         "&key=" + percent_encode(target.key, false) + "&etag=" + percent_encode(etag, false);
  if (!fragment.empty()) out.append("#").append(fragment);
  return out;
}

std::string post_response(std::string_view location, const Target& target, std::string_view etag) {
  XmlDocument document("PostResponse");
  const XmlNode root = document.root();
  root.text("Location", location);
  root.text("Bucket", target.bucket);
  root.text("Key", target.key);
  root.text("ETag", etag);
  return document.to_string();
}

void answer_as_asked(const Context& context, const PostedForm& form, Response& response) {
  const Target& target = form.target();
  const std::string etag(response.headers.get("ETag"));
  std::string_view page = form.get("success_action_redirect");
  if (page.empty()) page = form.get("redirect");
  if (const auto address = web_address(page)) {
    response.status = 303;
    response.headers.append("Location", with_result(*address, target, etag));
    return;
  }
  const std::string location =
      object_url(form.sent().headers.get("Host"), target, context.settings);
  response.headers.append("Location", location);
  const std::string_view status = form.get("success_action_status");
  response.status = status == "200" ? 200 : status == "201" ? 201 : 204;
  if (response.status != 201) return;
  response.headers.append("Content-Type", "application/xml");
  response.text = post_response(location, target, etag);
}

}  // namespace

Outcome<Response> post_object(Context& context, const Request& request) {
  if (request.form == nullptr) {
    return Error(ErrorCode::kInvalidRequest,
                 "An upload by POST form is signed in the form, not in a header or the query.");
  }
  PostedForm& form = *request.form;
  if (asks_to_unpack(form.head().headers) || asks_to_unpack(form.sent().headers)) {
    return Error(ErrorCode::kNotImplemented,
                 "The file of a form is not unpacked: send the archive with PutObject.");
  }
  DRUMLIN_S3_TRY(form.limit(context.settings.max_object_bytes()));
  Outcome<Response> put = put_object(context, request);
  if (!put.ok()) return form.refusal() ? Outcome<Response>(*form.refusal()) : std::move(put);
  answer_as_asked(context, form, *put);
  return put;
}

}  // namespace drumlin::s3
