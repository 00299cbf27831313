//! Translates the text of a pattern to instructions.

use super::{
    Anchor, DEPTH_MAX, GROUPS, Instruction, Pattern,
    PatternError::{self, Invalid, TooLarge},
    SIZE_MAX, is_in_word,
};

/// Maximum number in braces (`RE_DUP_MAX`).
const COUNT_MAX: usize = 32_767;
const OPEN_BRACKET: PatternError = Invalid("a [ has no ]");
const BAD_RANGE: PatternError = Invalid("a range in brackets is invalid");

type Code = Vec<Instruction>;

struct Parser<'a> {
    rest: &'a [u8],
    sets: Vec<[bool; 256]>,
    referenced: Vec<usize>,
    /// Number of groups that have begun.
    groups: usize,
    /// A bit for each group that a back reference may name here.
    complete: u16,
    /// Number of instructions so far, including those that `{0}` has dropped.
    size: usize,
}

/// A part of a list in brackets.
enum Member {
    Byte(u8),
    /// `[=a=]`, which cannot be the end of a range.
    Equivalent(u8),
    Class(fn(u8) -> bool),
}

pub(super) fn compile(text: &str) -> Result<Pattern, PatternError> {
    let mut parser =
        Parser { rest: text.as_bytes(), sets: Vec::new(), referenced: Vec::new(), groups: 0, complete: 0, size: 0 };
    let program = parser.read_alternatives(0)?;
    Ok(Pattern { text: text.to_owned(), program, sets: parser.sets, referenced: parser.referenced })
}

fn is_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t'..=b'\r')
}

fn find_class(name: &[u8]) -> Option<fn(u8) -> bool> {
    Some(match name {
        b"alnum" => |byte| byte.is_ascii_alphanumeric(),
        b"alpha" => |byte| byte.is_ascii_alphabetic(),
        b"blank" => |byte| matches!(byte, b' ' | b'\t'),
        b"cntrl" => |byte| byte.is_ascii_control(),
        b"digit" => |byte| byte.is_ascii_digit(),
        b"graph" => |byte| byte.is_ascii_graphic(),
        b"lower" => |byte| byte.is_ascii_lowercase(),
        b"print" => |byte| matches!(byte, b' '..=b'~'),
        b"punct" => |byte| byte.is_ascii_punctuation(),
        b"space" => is_space,
        b"upper" => |byte| byte.is_ascii_uppercase(),
        b"xdigit" => |byte| byte.is_ascii_hexdigit(),
        _ => return None,
    })
}

impl Parser<'_> {
    fn next(&mut self) -> Option<u8> {
        self.rest.split_off_first().copied()
    }

    /// Consumes the next byte if it is this one.
    fn skip(&mut self, byte: u8) -> bool {
        self.rest.first() == Some(&byte) && self.next().is_some()
    }

    /// Makes room for more instructions.
    fn grow(&mut self, count: usize) -> Result<(), PatternError> {
        self.size = self.size.saturating_add(count);
        if self.size > SIZE_MAX { Err(TooLarge) } else { Ok(()) }
    }

    /// Reads up to the end of the text or of the current group. Outside of groups, `)` is an ordinary character.
    fn read_alternatives(&mut self, depth: usize) -> Result<Code, PatternError> {
        let (before, mut complete) = (self.complete, 0);
        let (mut code, mut exits) = (Code::new(), Vec::new());
        loop {
            self.complete = before;
            let mut branch = Code::new();
            while self.rest.first().is_some_and(|byte| *byte != b'|' && (*byte != b')' || depth == 0)) {
                branch.extend(self.read_piece(depth)?);
            }
            complete |= self.complete;
            if !self.skip(b'|') {
                code.extend(branch);
                break;
            }
            self.grow(2)?;
            code.push(Instruction::Fork(branch.len().cast_signed() + 2));
            code.extend(branch);
            exits.push(code.len());
            code.push(Instruction::Jump(0));
        }
        self.complete = complete;
        for exit in exits {
            code[exit] = Instruction::Jump((code.len() - exit).cast_signed());
        }
        Ok(code)
    }

    /// Reads an anchor, or else a character or group with its repetitions.
    fn read_piece(&mut self, depth: usize) -> Result<Code, PatternError> {
        self.grow(1)?;
        let mut code = if self.skip(b'(') {
            self.read_group(depth + 1)?
        } else {
            match self.read_single()? {
                anchor @ Instruction::Anchor(_) => return Ok(vec![anchor]),
                single => vec![single],
            }
        };
        while let Some((least, most)) = self.read_counts()? {
            code = self.repeat(&code, least, most)?;
        }
        Ok(code)
    }

    fn read_group(&mut self, depth: usize) -> Result<Code, PatternError> {
        if depth > DEPTH_MAX {
            return Err(TooLarge);
        }
        self.groups += 1;
        let (group, mut code) = (self.groups, self.read_alternatives(depth)?);
        if !self.skip(b')') {
            return Err(Invalid("a ( has no )"));
        }
        if group < GROUPS {
            self.grow(1)?;
            self.complete |= 1 << group;
            code.insert(0, Instruction::Mark(2 * group));
            code.push(Instruction::Mark(2 * group + 1));
        }
        Ok(code)
    }

    fn read_single(&mut self) -> Result<Instruction, PatternError> {
        Ok(match self.next() {
            None | Some(b'*' | b'+' | b'?' | b'{') => return Err(Invalid("a *, +, ? or { has nothing to repeat")),
            Some(b'^') => Instruction::Anchor(Anchor::Start),
            Some(b'$') => Instruction::Anchor(Anchor::End),
            Some(b'.') => Instruction::Any,
            Some(b'[') => self.read_brackets()?,
            Some(b'\\') => self.read_escape()?,
            Some(byte) => Instruction::Byte(byte),
        })
    }

    /// Reads what follows a backslash. Apart from back references, the special ones are extensions of glibc.
    fn read_escape(&mut self) -> Result<Instruction, PatternError> {
        Ok(match self.next().ok_or(Invalid("it ends with a backslash"))? {
            digit @ b'1'..=b'9' => {
                let group = usize::from(digit - b'0');
                if self.complete & (1 << group) == 0 {
                    return Err(Invalid("a back reference names no earlier group"));
                }
                if !self.referenced.contains(&group) {
                    self.referenced.push(group);
                }
                Instruction::Reference(group)
            }
            b'`' => Instruction::Anchor(Anchor::Start),
            b'\'' => Instruction::Anchor(Anchor::End),
            b'<' => Instruction::Anchor(Anchor::WordStart),
            b'>' => Instruction::Anchor(Anchor::WordEnd),
            b'b' => Instruction::Anchor(Anchor::WordEdge),
            b'B' => Instruction::Anchor(Anchor::NoWordEdge),
            letter @ (b'w' | b'W') => self.add_set(|byte| is_in_word(byte) == (letter == b'w')),
            letter @ (b's' | b'S') => self.add_set(|byte| is_space(byte) == (letter == b's')),
            byte => Instruction::Byte(byte),
        })
    }

    fn add_set(&mut self, contains: impl Fn(u8) -> bool) -> Instruction {
        self.sets.push(std::array::from_fn(|byte| u8::try_from(byte).is_ok_and(&contains)));
        Instruction::Set(self.sets.len() - 1)
    }

    /// Reads what follows `[`.
    fn read_brackets(&mut self) -> Result<Instruction, PatternError> {
        let is_inverted = self.skip(b'^');
        let mut set = [false; 256];
        loop {
            let first = self.read_member()?;
            let is_range = matches!(self.rest, [b'-', next, ..] if *next != b']') && self.skip(b'-');
            match (first, is_range.then(|| self.read_member()).transpose()?) {
                (Member::Byte(first), Some(Member::Byte(last))) if first <= last => {
                    set[usize::from(first)..=usize::from(last)].fill(true);
                    if matches!(self.rest, [b'-', next, ..] if *next != b']') {
                        return Err(BAD_RANGE);
                    }
                }
                (_, Some(_)) => return Err(BAD_RANGE),
                (Member::Byte(byte) | Member::Equivalent(byte), None) => set[usize::from(byte)] = true,
                (Member::Class(contains), None) => {
                    (0..=u8::MAX).for_each(|byte| set[usize::from(byte)] |= contains(byte));
                }
            }
            if self.skip(b']') {
                return Ok(self.add_set(|byte| set[usize::from(byte)] != is_inverted));
            }
        }
    }

    fn read_member(&mut self) -> Result<Member, PatternError> {
        let [b'[', kind @ (b':' | b'.' | b'='), inside @ ..] = self.rest else {
            return self.next().map(Member::Byte).ok_or(OPEN_BRACKET);
        };
        let length = inside.windows(2).position(|end| end == [*kind, b']']).ok_or(OPEN_BRACKET)?;
        self.rest = &inside[length + 2..];
        match (kind, &inside[..length]) {
            (b':', name) => find_class(name).map(Member::Class).ok_or(Invalid("a class in brackets is unknown")),
            (b'.', [byte]) => Ok(Member::Byte(*byte)),
            (_, [byte]) => Ok(Member::Equivalent(*byte)),
            _ => Err(Invalid("[. .] and [= =] need one character")),
        }
    }

    /// Reads a repetition, if there is one. Returns its least count, and its highest unless that is unlimited.
    fn read_counts(&mut self) -> Result<Option<(usize, Option<usize>)>, PatternError> {
        for (sign, counts) in [(b'*', (0, None)), (b'+', (1, None)), (b'?', (0, Some(1)))] {
            if self.skip(sign) {
                return Ok(Some(counts));
            }
        }
        if !self.skip(b'{') {
            return Ok(None);
        }
        let first = self.read_number()?;
        let (least, most) = if self.skip(b',') { (first.or(Some(0)), self.read_number()?) } else { (first, first) };
        let least = least.filter(|least| most.is_none_or(|most| *least <= most) && self.skip(b'}'));
        least.map(|least| Some((least, most))).ok_or(Invalid("braces need counts, such as {2} or {1,3}"))
    }

    fn read_number(&mut self) -> Result<Option<usize>, PatternError> {
        let mut number = None;
        while let [digit @ b'0'..=b'9', rest @ ..] = self.rest {
            self.rest = rest;
            number = Some(number.unwrap_or(0) * 10 + usize::from(digit - b'0'));
            if number > Some(COUNT_MAX) {
                return Err(TooLarge);
            }
        }
        Ok(number)
    }

    /// Returns the instructions that match `code` as often as possible within these counts.
    fn repeat(&mut self, code: &[Instruction], least: usize, most: Option<usize>) -> Result<Code, PatternError> {
        let optional = most.map_or(1, |most| most - least);
        // `code` has been counted once. Each repetition counts, so that a long row of them ends, too.
        self.grow((least + optional).saturating_sub(1).saturating_mul(code.len()).saturating_add(optional + 1))?;
        let (mut result, length) = (code.repeat(least), code.len().cast_signed());
        if most.is_none() {
            result.push(Instruction::Fork(length + 2));
            result.extend(code);
            result.push(Instruction::Jump(-length - 1));
            return Ok(result);
        }
        for left in (1..=optional).rev() {
            result.push(Instruction::Fork(left.cast_signed() * (length + 1)));
            result.extend(code);
        }
        Ok(result)
    }
}
