//! Compares the results of XPaths with libxml2's in pacemaker (`cibadmin --query --xpath`). Skipped if cibadmin is missing. Tests
//! of invalid expressions always run.

use core_xml::{Document, Limits, XPath, XPathError};
use proptest::{
    collection::vec,
    option,
    prelude::{Just, Strategy, any, prop_oneof},
    strategy::ValueTree,
    test_runner::TestRunner,
};
use std::{fs, process::Command};

/// Number of random expressions.
const CASES: usize = 250;

/// The test document. Every element has a unique id, so that its path identifies it.
const CIB: &str = "<cib crm_feature_set='3.16.1' validate-with='none' admin_epoch='0' epoch='1' num_updates='0' id='0'>\
<configuration id='c'><crm_config id='cc'><nvpair id='n1' name='stonith-enabled' value='false'/>\
<nvpair id='n2' name='dc-version' value='2.1.5'/></crm_config><!--first--><nodes id='ns'><node id='1' uname='one' n='10'/>\
<node id='2' uname='two' n='9'><instance_attributes id='ia'><nvpair id='n3' name='standby' value='on'/>\
</instance_attributes></node><node id='3' uname='Three ' n=' -3.50 '/></nodes><resources id='r'><group id='g'>\
<primitive id='a' class='ocf' type='Dummy'/><primitive id='b' class='stonith' type='fence'><meta_attributes id='ma'>\
<nvpair id='n4' name='target-role' value='Stopped'/></meta_attributes><!--second--></primitive></group>\
<primitive id='x' class='ocf' type='IPaddr2'><operations id='o'><op id='op1' interval='10s'/><op id='op2' interval='0'/>\
</operations></primitive></resources></configuration><status id='s'><node_state id='st1' uname='one' crmd='online'/>\
<node_state id='st2' uname='two' crmd='offline'/></status></cib>";

const EXPRESSIONS: [&str; 96] = [
    "/",
    "//*",
    "/cib",
    "/cib/configuration",
    "/cib/*/*",
    "cib",
    ".",
    "..",
    "//nvpair",
    "//nvpair[@name='target-role']",
    "//primitive[@class='ocf' and @type='Dummy']",
    "//primitive[@class=\"ocf\"][@type='Dummy' or @type='IPaddr2']",
    "//@name",
    "//@*",
    "//comment()",
    "//text()",
    "//node()",
    "//nvpair/..",
    "//nvpair/parent::*",
    "//nvpair/ancestor::*",
    "//nvpair/ancestor-or-self::node()",
    "//group/following::*",
    "//group/preceding::*",
    "//op[1]",
    "//op[last()]",
    "(//op)[1]",
    "(//nvpair)[last()]",
    "(//nvpair)[position() > 1][2]",
    "//primitive[1]",
    "//primitive[2]",
    "/descendant::primitive[2]",
    "//primitive[position()=1]",
    "//primitive[last()-1]",
    "//node[2]/preceding-sibling::*",
    "//node[3]/preceding-sibling::*[1]",
    "//node[1]/following-sibling::node[1]",
    "//op/ancestor::*[2]",
    "//nodes | //resources",
    "//resources | //nodes | //resources",
    "//node[@n > 9]",
    "//node[@n >= 9]",
    "//node[@n < 0]",
    "//node[@n = -3.5]",
    "//node[@n != 10]",
    "//node[not(@n = 10)]",
    "//node[@uname = //node_state/@uname]",
    "//node[@uname != //node_state/@uname]",
    "//node_state[@uname = //node[instance_attributes]/@uname]",
    "//*[@interval]",
    "//*[@interval]/@*",
    "//*[starts-with(@type, 'IP')]",
    "//*[contains(@type, 'umm')]",
    "//*[substring(@type, 2, 3) = 'umm']",
    "//*[substring(@type, 0, 3) = 'Du']",
    "//*[substring(@type, 1.5, 2.6) = 'umm']",
    "//*[substring(@type, 4) = 'my']",
    "//*[substring-before(@type, 'mm') = 'Du']",
    "//*[substring-after(@type, 'mm') = 'y']",
    "//*[string-length(@type) = 5]",
    "//*[string-length(@type) > 5]",
    "//*[normalize-space(@uname) = 'Three']",
    "//*[translate(@uname, 'ABCDEFGHIJKLMNOPQRSTUVWXYZ ', 'abcdefghijklmnopqrstuvwxyz') = 'three']",
    "//*[local-name() = 'op']",
    "//*[name() = 'op' or name() = 'node']",
    "//*[name(..) = 'nodes']",
    "//*[namespace-uri() = '']",
    "//*[count(*) = 2]",
    "//*[count(.//nvpair) > 1]",
    "//*[count(@*) mod 2 = 1]",
    "//*[sum(node/@n) = 15.5]",
    "//*[floor(@n) = -4]",
    "//*[ceiling(@n) = -3]",
    "//*[round(@n) = -3]",
    "//*[number(@n) * 2 = 20]",
    "//*[@n div 3 = 3]",
    "//*[@n - 1 = 9]",
    "//*[@n -1 = 9]",
    "//*[--@n = 10]",
    "//*[-@n = -10]",
    "//*[---@n = -10]",
    "//*[boolean(@n)]",
    "//*[string(@n) = '9']",
    "//*[concat(@class, ':', @type) = 'ocf:Dummy']",
    "//*[true()]",
    "//*[false()]",
    "//*[@class = 'ocf' = true()]",
    "//*[1 < 2 < 3]",
    "//*[*/*/op]",
    "//div | //mod | //and",
    "//*[self::op or self::node]",
    "//group/descendant-or-self::*[@id]",
    "//group//*",
    "//*[@id = 'a']/following::*[1]",
    "id('a')",
    "count(//*)",
    "'text'",
];

/// Invalid XPaths with the position of the error.
const INVALID: [(&str, usize); 16] = [
    ("", 1),
    ("//", 3),
    ("//a[", 5),
    ("//a]", 4),
    ("//a[@]", 6),
    ("unknown(1)", 1),
    ("count()", 1),
    ("count(1, 2)", 1),
    ("//a[@b='c]", 8),
    ("//a b", 5),
    ("a::b", 1),
    ("1 +", 4),
    ("//a and", 8),
    ("$x", 1),
    ("#", 1),
    ("text(", 6),
];

fn document() -> Document {
    Document::parse(CIB, Limits::default()).expect("a document")
}

fn find_paths(document: &Document, expression: &str) -> String {
    let Ok(elements) = XPath::parse(expression).and_then(|xpath| xpath.elements(document)) else {
        return String::new();
    };
    elements.iter().map(|element| format!("{}\n", document.path(*element))).collect()
}

/// A file with the test document, for cibadmin.
struct Reference(tempfile::TempPath);

impl Reference {
    fn new() -> Option<Reference> {
        Reference::of(CIB)
    }

    fn of(cib: &str) -> Option<Reference> {
        if !testkit::needs::has_upstream_tools() {
            return None;
        }
        let path = tempfile::NamedTempFile::new().expect("a temporary file").into_temp_path();
        fs::write(&path, cib).expect("a temporary file");
        Some(Reference(path))
    }

    fn finds(&self, expression: &str) -> String {
        let mut cibadmin = Command::new("cibadmin");
        cibadmin.args(["--query", "--node-path", "--xpath", expression]).env("CIB_file", &self.0);
        let output = cibadmin.output().expect("a program that is there");
        String::from_utf8(output.stdout).expect("UTF-8")
    }
}

#[test]
fn expressions_find_the_same_as_in_the_reference() {
    let Some(reference) = Reference::new() else { return };
    let document = document();
    for expression in EXPRESSIONS {
        assert!(XPath::parse(expression).is_ok(), "{expression}: {:?}", XPath::parse(expression));
        assert_eq!(find_paths(&document, expression), reference.finds(expression), "{expression}");
    }
}

/// A CIB with a schema, which decides what is an ID.
const VALID_CIB: &str = "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'>\
<configuration><crm_config/><nodes><node id='n1' uname='n1'/></nodes><resources><primitive id='a' class='lsb' type='a'>\
<meta_attributes id='m'/></primitive><primitive id='b' class='lsb' type='b'/></resources><constraints>\
<rsc_order id='o' first='a' then='b'/><rsc_order id='p'><resource_set id='s'><resource_ref id='a'/></resource_set></rsc_order>\
</constraints><acls><acl_target id='bob'><role id='r'/></acl_target><acl_group id='staff'/><acl_role id='r'/></acls>\
<tags><tag id='t'><obj_ref id='b'/></tag></tags></configuration><status><node_state id='gone'/><node_state id='a'/></status></cib>";

#[test]
fn id_finds_what_the_schema_calls_an_id() {
    let Some(reference) = Reference::of(VALID_CIB) else { return };
    let document = Document::parse(VALID_CIB, Limits::default()).expect("a document");
    for (expression, count) in [
        ("id('a')", 1),
        ("id('b  a b ')", 2),
        ("id('a')/*", 1),
        ("id('n1 bob gone')", 0),
        ("id('staff')", 1),
        ("id('r t s m')", 4),
        ("id(//rsc_order/@*)", 4),
        ("//rsc_order[id(@then)]", 1),
        ("id(1)", 0),
    ] {
        let expected = reference.finds(expression);
        assert_eq!(expected.lines().count(), count, "{expression}");
        assert_eq!(find_paths(&document, expression), expected, "{expression}");
    }
}

#[test]
fn functions_have_the_references_results_in_corner_cases() {
    let Some(reference) = Reference::new() else { return };
    for condition in [
        "not(lang('en'))",
        "'1e3' = 1000 and '1E-2' < 1 and '1e' = 1 and '-' = 0 and ' .5 ' = 0.5 and '1.' = 1",
        "concat(number('+5'), number('.'), number(''), number('e1'), number('1e1x'), number('inf')) = 'NaNNaNNaNNaNNaNNaN'",
        "concat(1 div 3, ' ', 0.1 + 0.2, ' ', 100 div 3, ' ', 1 div 300) = '0.333333333333333 0.3 33.3333333333333 0.00333333333333333'",
        "concat(0.00001, ' ', 0.000001, ' ', -0, ' ', 2147483646, ' ', 12345678901) = '0.00001 1e-06 0 2147483646 1.2345678901e+10'",
        "1 div round(-0.2) < 0 and round(-1.5) = -1",
        "substring('123', -1 div 0) = '123' and substring('123', -1 div 0, 1 div 0) = '' and substring('123', 0 div 0) = ''",
    ] {
        let expression = format!("//status[{condition}]");
        let expected = reference.finds(&expression);
        assert_ne!(expected, "", "{condition}");
        assert_eq!(find_paths(&document(), &expression), expected, "{condition}");
    }
}

fn expression() -> impl Strategy<Value = String> {
    let axis = prop_oneof![
        4 => Just(""), 1 => Just("ancestor::"), 1 => Just("ancestor-or-self::"), 1 => Just("descendant::"),
        1 => Just("descendant-or-self::"), 1 => Just("following::"), 1 => Just("following-sibling::"), 1 => Just("parent::"),
        1 => Just("preceding::"), 1 => Just("preceding-sibling::"), 1 => Just("self::"), 1 => Just("@")
    ];
    let test = prop_oneof![
        Just("*"),
        Just("node()"),
        Just("nvpair"),
        Just("primitive"),
        Just("node"),
        Just("op"),
        Just("comment()"),
        Just("id"),
    ];
    let predicate = prop_oneof![
        (1..4_u8).prop_map(|place| place.to_string()),
        Just("last()".to_owned()),
        Just("position() mod 2 = 1".to_owned()),
        Just("@name or @class".to_owned()),
        Just("*[2]".to_owned()),
        Just("count(preceding::*) > count(following::*)".to_owned()),
        Just("not(parent::*[@n])".to_owned()),
        Just("last() - 1".to_owned()),
        Just("string-length(@id) = position()".to_owned()),
    ];
    let step = (prop_oneof![3 => Just("/"), 2 => Just("//")], axis, test, vec(predicate, 0..3));
    let path = vec(step, 1..5).prop_map(|steps| {
        let step = |(slash, axis, test, predicates): (&str, &str, &str, Vec<String>)| {
            let predicates: String = predicates.iter().map(|predicate| format!("[{predicate}]")).collect();
            format!("{slash}{axis}{test}{predicates}")
        };
        steps.into_iter().map(step).collect::<String>()
    });
    (path.boxed(), option::of(any::<bool>())).prop_map(|(path, wrapped)| match wrapped {
        None => format!("/{path}").replacen("///", "//", 1),
        Some(true) => format!("(/{path})[2]").replacen("///", "//", 1),
        Some(false) => format!("//op | /{path}").replacen("///", "//", 1),
    })
}

#[test]
fn random_expressions_find_the_same_as_in_the_reference() {
    let Some(reference) = Reference::new() else { return };
    let document = document();
    let mut runner = TestRunner::deterministic();
    let mut found = 0;
    for _ in 0..CASES {
        let expression = expression().new_tree(&mut runner).expect("an expression").current();
        let expected = reference.finds(&expression);
        assert_eq!(find_paths(&document, &expression), expected, "{expression}");
        found += usize::from(!expected.is_empty());
    }
    assert!(found > CASES / 5, "only {found} of {CASES} expressions found something");
}

#[test]
fn invalid_xpaths_are_refused_with_the_position() {
    for (expression, expected) in INVALID {
        match XPath::parse(expression) {
            Err(XPathError::Syntax { position, .. }) => assert_eq!(position, expected, "{expression}"),
            outcome => panic!("{expression}: {outcome:?}"),
        }
    }
    for expression in ["count(1)", "//a | 1", "'a'/b"] {
        let outcome = XPath::parse(expression).expect("an XPath").elements(&document());
        assert!(matches!(outcome, Err(XPathError::Type(_))), "{expression}: {outcome:?}");
    }
}

#[test]
fn long_lists_of_operands_are_evaluated() {
    let cib = document();
    let evaluate = |text: &str| XPath::parse(text).and_then(|xpath| xpath.elements(&cib));
    for text in [
        format!("/cib[{}true()]", "@id='a-rather-long-name' or ".repeat(20_000)),
        format!("/cib[{}0 = 2e4]", "1+".repeat(20_000)),
        format!("{}/cib", "/cib|".repeat(20_000)),
        format!("/cib[concat({}'a')]", "'a',".repeat(20_000)),
    ] {
        assert_eq!(evaluate(&text), Ok(vec![cib.root()]), "{}", &text[..40]);
    }
}

#[test]
fn length_and_depth_are_limited() {
    let evaluate = |text: String| XPath::parse(&text).and_then(|xpath| xpath.elements(&document())).map(drop);
    let nested = |levels: usize| format!("{}1{}", "(1+".repeat(levels - 1), ")".repeat(levels - 1));
    assert_eq!(evaluate(nested(128)), Ok(()));
    assert_eq!(evaluate(nested(129)), Err(XPathError::TooDeep));

    assert_eq!(evaluate("x".repeat(1 << 20)), Ok(()));
    assert_eq!(evaluate("x".repeat((1 << 20) + 1)), Err(XPathError::TooLong));
}

#[test]
fn costly_expressions_are_refused() {
    let all = "ancestor-or-self::cib//*".to_owned();
    let nested = (0..6).fold(all, |inside, _| format!("ancestor-or-self::cib//*[count({inside}) > 0]"));
    let costly = [
        format!("//*[count({nested}) > 0]"),
        format!("//*[string-length(concat({})) = 1]", vec!["/"; 1000].join(",")),
        format!("//*[translate('{0}', '{0}', '') = 'x']", "ab".repeat(10_000)),
    ];
    let long_text = document_with_text(20_000);
    for expression in costly {
        let outcome = XPath::parse(&expression).expect("an XPath").elements(&long_text);
        assert_eq!(outcome, Err(XPathError::TooCostly), "{}", &expression[..expression.len().min(100)]);
    }
}

/// Returns the test document with an additional text of this length.
fn document_with_text(length: usize) -> Document {
    let text = format!("<text>{}</text></cib>", "x".repeat(length));
    Document::parse(&CIB.replace("</cib>", &text), Limits::default()).expect("a document")
}

/// Tests the CIB of a cluster with 32 nodes and 2000 resources, each with its history on every node.
#[test]
fn queries_of_a_large_cluster_stay_below_the_limit() {
    let mut cib = String::from("<cib><configuration><resources>");
    for resource in 0..2000 {
        cib += &format!(
            "<primitive id='r{resource}' class='ocf' provider='heartbeat' type='IPaddr2'><operations>\
             <op id='r{resource}-m' name='monitor' interval='10s'/></operations></primitive>"
        );
    }
    cib += "</resources></configuration><status>";
    for node in 0..32 {
        cib += &format!("<node_state id='{node}' uname='n{node}' crmd='online'><lrm id='{node}'><lrm_resources>");
        for resource in 0..2000 {
            cib += &format!(
                "<lrm_resource id='r{resource}' type='IPaddr2' class='ocf'><lrm_rsc_op id='r{resource}_last_0' \
                 operation='monitor' call-id='{resource}' rc-code='7' op-status='0' interval='0'/></lrm_resource>"
            );
        }
        cib += "</lrm_resources></lrm></node_state>";
    }
    cib += "</status></cib>";
    let document = Document::parse(&cib, Limits::default()).expect("a document");
    for (expression, found) in [
        ("//*[@id='r1999']", 33),
        ("//node_state[@uname='n31']//lrm_resource[@id='r1999']/lrm_rsc_op", 1),
        ("//lrm_rsc_op[@rc-code != '7' or @op-status != '0']", 0),
        (
            "//node_state[lrm/lrm_resources/lrm_resource[@id='r7']/lrm_rsc_op[@operation='monitor' and @rc-code='7']]",
            32,
        ),
        ("//primitive[@id = //node_state[@uname='n3']//lrm_resource/@id][last()]", 1),
    ] {
        let outcome = XPath::parse(expression).expect("an XPath").elements(&document);
        assert_eq!(outcome.map(|elements| elements.len()), Ok(found), "{expression}");
    }
    let all_pairs = XPath::parse("//lrm_rsc_op[@id = //lrm_rsc_op/@call-id]").expect("an XPath");
    assert_eq!(all_pairs.elements(&document), Err(XPathError::TooCostly));
}

#[test]
fn a_literal_matches_only_its_own_text() {
    let texts = ["ab", "a'b", "a\"b", "'", "'a\"b'", "' or '1"];
    let mut document = Document::new("list");
    let entries = texts.map(|text| {
        let entry = document.append_element(document.root(), "entry");
        document.set_attribute(entry, "name", text);
        entry
    });
    for (text, entry) in texts.iter().zip(entries) {
        let path = XPath::parse(&format!("//entry[@name={}]", XPath::literal(text))).unwrap();
        assert_eq!(path.elements(&document).unwrap(), [entry], "{text}");
    }
}
