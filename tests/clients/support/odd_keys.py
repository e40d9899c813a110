"""Keys that clients have to escape."""

# Literal keys that clients, proxies and servers like to change on the way.
ODD_KEYS = [
    "plain", "with space", "plus+plus", "per%20cent", "tilde~", "equals=and&amp", "at@colon:semi;", "star*(x)'!",
    "quote\"s", "ünïcödé", "日本語/キー", "emoji-\U0001f9ca", "a//b", "/leading", "trailing/", "//", ".", "..",
    "a/../b", "a/./b", "question?mark", "hash#tag", "back\\slash", "<tag>&</tag>", "comma,", "dollar$", "a" * 1024,
    "tab\there", "é" * 512, "combining e\u0301", "[brackets]{braces}", "pipe|", "caret^", "grave`",
]
